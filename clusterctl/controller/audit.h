// Keeps the audit beyond what each commit writes: acts without a change, refusals and expiry.
// It also answers questions about the audit. Any thread may call it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "controller/state/edit.h"
#include "controller/state/refusals.h"

namespace clusterctl::controller {

class Core;

// Empty members match every record.
struct AuditQuery {
  std::string node;  // a list of names, ranges or ids, also of nodes that are gone
  std::string who;   // a caller's name, a token's name or id, or a login
  std::string act, outcome, from, job;
  std::optional<Time> since, until;
  uint64_t after = 0;  // only records beyond this number, in the order of the list
  bool oldest_first = false;
  size_t limit = 100;
};

struct AuditPage {
  std::vector<Json> records;
  bool more = false;
};

class Audit {
 public:
  explicit Audit(Core& core) : core_(core) {}

  Result<AuditPage> find(const AuditQuery& query) const;
  // Records an act that changes no record, such as the download of a backup. If the store refuses,
  // the daemon's log gets the line and the act goes on: a full disk must not block a rescue.
  void note(const Caller& caller, std::string what);
  // Never waits for the controller's lock. `entry.who` is empty for a stranger.
  void count_refusal(AuditEntry entry);

  // The scheduler calls this each second. It stores the refusals that are due, and once an hour it
  // removes expired records.
  void keep(Edit& edit);
  // Stores all refusals that have been counted.
  void stop();

 private:
  void store_refusals(Edit& edit, bool all);

  Core& core_;
  Refusals refusals_;
  Guarded<std::vector<AuditEntry>> unstored_;  // refusals that the store has not taken yet
  Guarded<std::optional<Time>> last_expiry_;
};

}  // namespace clusterctl::controller
