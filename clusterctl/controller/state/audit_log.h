// The audit log chains its records by hashes and reads them from the store when it is asked.
// Only the ends of the chain are kept in memory. The Writer calls load(), put() and committed()
// under the controller's lock. The other functions take no such lock, and any thread may call them.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/annotations.h"
#include "controller/state/audit_record.h"
#include "controller/state/journal.h"
#include "store/store.h"

namespace clusterctl::controller {

// The ends of the chain. They are stored too, so that missing records at either end are noticed.
struct AuditEnds {
  uint64_t first = 1, last = 0;
  std::string before = {};  // the hash of the last record that has expired
  std::string hash = {};    // the hash of the last record
};

// A record's number and hash, as somebody has noted them elsewhere.
using AuditAnchor = AuditCut;

struct AuditVerdict {
  AuditEnds ends;
  uint64_t checked = 0;
  std::vector<Problem> problems;  // the first ones; none if the chain is whole
};

class AuditLog {
 public:
  explicit AuditLog(store::Store& store) : store_(store) {}

  // Takes the store's records, sorted by key. Damage does not keep the daemon from starting:
  // verify() reports it.
  void load(const std::vector<store::Record>& records, const State& state);
  // Adds the records of `change.audit` and the removals of `change.audit_cut` to the batch.
  AuditEnds put(const Change& change, Time now, Batch& batch) const;
  void committed(const Change& change, AuditEnds ends) EXCLUDES(mutex_);
  const JobTraces& job_traces() const { return job_traces_; }

  AuditEnds ends() const EXCLUDES(mutex_);
  // Returns nullopt if the record is missing, or if it cannot be read now.
  std::optional<Json> record(uint64_t number) const;
  // Passes the number and text of each stored record from `from` on, or from there backwards, until
  // `take` returns false.
  using Take = std::function<bool(uint64_t number, const std::string& text)>;
  Status each(uint64_t from, bool backwards, const Take& take) const;
  Result<AuditVerdict> verify(const std::optional<AuditAnchor>& anchor) const;
  // Returns the records that are older than `keep`, but at most a day's worth. A clock that has
  // jumped ahead thus costs a day for each call, and not the whole audit.
  std::optional<AuditCut> due_for_expiry(Time now, std::chrono::days keep) const;

 private:
  store::Store& store_;
  JobTraces job_traces_;
  mutable Mutex mutex_;
  AuditEnds ends_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::controller
