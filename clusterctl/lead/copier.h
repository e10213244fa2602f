// Keeps a standby's copies of the leader's logs and backups. One thread.
// A round copies what running and recent jobs have written, and then a little of the rest.
#pragma once

#include <chrono>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "lead/offer.h"

namespace clusterctl::lead {

// The leader, as a standby calls it.
class Source {
 public:
  virtual ~Source() = default;
  // Without `all`, the offer has only the runs of running and recent jobs, and the named files.
  virtual Result<Offer> offer(bool all) = 0;
  virtual Result<std::string> piece(const std::string& name, uint64_t offset) = 0;
};

class Copier {
 public:
  // `ledger` is the file that lists the backups which a leader has offered.
  Copier(Folders folders, fs::path ledger)
      : folders_(std::move(folders)), ledger_(std::move(ledger)) {}

  // With `all`, it also compares every file, and removes what the leader no longer keeps.
  Status round(Source& leader, bool all);
  bool has_backlog() const { return !backlog_.empty(); }
  // Returns the files that variables name and that this machine lacked in the last round.
  const std::vector<std::string>& lacks() const { return lacks_; }

 private:
  Status compare_all(Source& leader);
  // Copies one piece. Returns true if nothing more is to be copied.
  Result<bool> advance(Source& leader, const OfferedFile& file) const;
  Status drop_backups(const std::set<std::string>& offered) const;
  void tidy_runs(const std::set<std::string>& offered) const;

  const Folders folders_;
  const fs::path ledger_;
  std::deque<OfferedFile> backlog_;
  std::vector<std::string> lacks_;
};

}  // namespace clusterctl::lead
