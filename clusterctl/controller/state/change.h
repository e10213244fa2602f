// State is everything that the controller knows, and a Change is one atomic update of it.
// All of a Change becomes durable and visible together, or none of it does.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/api_token.h"
#include "controller/state/audit_record.h"
#include "controller/state/event_log.h"
#include "controller/state/history.h"
#include "controller/state/idempotency.h"
#include "controller/state/join_token_record.h"
#include "controller/state/removed_machines.h"
#include "controller/state/revision.h"
#include "controller/state/stored_plan.h"
#include "fleet/backup/backups.h"
#include "fleet/power/bmcs.h"
#include "fleet/snapshot.h"
#include "health/memory.h"
#include "job/job.h"

namespace clusterctl::controller {

struct Change {
  std::map<std::string, fleet::Node> nodes;  // added or replaced, by id
  std::set<std::string> removed_nodes;
  std::map<std::string, std::optional<fleet::Tombstone>> tombstones;  // nullopt: remove
  std::optional<Json> globals;
  std::optional<fleet::Cluster> cluster;
  std::map<std::string, job::Job> jobs;
  std::set<std::string> removed_jobs;
  std::map<std::string, std::optional<Json>> secrets;                  // nullopt: remove
  std::map<std::string, std::optional<StoredPlan>> plans;              // nullopt: remove
  std::map<std::string, std::optional<access::ApiToken>> tokens = {};  // by id; nullopt: remove
  std::map<std::string, std::optional<JoinToken>> join_tokens = {};    // by id; nullopt: remove
  RemovedMachineChanges removed_machines = {};                         // by id of the removed node
  KeyChanges keys = {};                                                // Idempotency-Keys
  std::vector<Event> events;                                           // numbered by the writer
  std::optional<std::optional<Time>> isolated_since;  // start of the controller's isolation
  std::optional<fleet::DataHomes> data_homes;
  std::vector<HistoryEntry> history;  // derived during the commit
  std::string by, reason;             // author and optional reason, for the history
  std::string what;                   // title in the list of revisions
                                      // The writer fills these in when it commits.
  std::optional<Revision> revision = std::nullopt;
  std::set<uint64_t> forgotten_revisions = {};

  std::optional<health::Memory> health = std::nullopt;
  std::map<std::string, std::optional<fleet::Backup>> backups = {};  // by id; nullopt: remove
  std::optional<fleet::BackupPolicy> backup_policy = std::nullopt;
  std::shared_ptr<const fleet::VolumeCatalog> volume_catalog = nullptr;
  std::shared_ptr<const fleet::PatchPolicy> patch_policy = nullptr;
  std::map<std::string, std::optional<fleet::Bmc>> bmcs = {};           // by name; nullopt: remove
  std::map<std::string, std::optional<fleet::Machines>> machines = {};  // by the name of their BMC
  // Only the power of machines has changed, and the records of their nodes show that already.
  bool only_switches_machines = false;
  // A look has found these nodes as they were. Their newer times are published but not stored.
  std::map<std::string, fleet::Node> confirmed_nodes = {};
  // The commit adds the entries for a person's change, unless there are some, and those for jobs.
  std::vector<AuditEntry> audit = {};
  std::optional<AuditCut> audit_cut = std::nullopt;
  // The variables keep their values, and their former records must not be stored again.
  bool only_hides_secrets = false;
  std::map<std::string, Json> revision_values = {};  // records below revisions, by their keys
  bool folds_events = false;  // see fold_events(); the nodes' histories keep every entry

  // `node` is a name and `job` an id; either may be empty.
  void add_event(std::string type, std::string node, std::string job, std::string message) {
    events.push_back({0, {}, std::move(type), std::move(node), std::move(job), std::move(message)});
  }
};

// A published state is immutable, and readers share it by pointer.
struct State {
  std::shared_ptr<const fleet::Snapshot> fleet = std::make_shared<fleet::Snapshot>();
  std::map<std::string, std::shared_ptr<const job::Job>> jobs;  // by id: oldest first
  std::map<std::string, Json> secrets;
  std::map<std::string, access::ApiToken> tokens;  // by id
  Histories history;
  uint64_t globals_revision = 0;
  std::map<std::string, std::shared_ptr<const StoredPlan>> plans;  // by id: oldest first
  std::map<uint64_t, std::shared_ptr<const Revision>> revisions;   // by number
  std::map<std::string, JoinToken> join_tokens;                    // by id
  RemovedMachines removed_machines;                                // by id of the removed node
  std::shared_ptr<const health::Memory> health = std::make_shared<health::Memory>();
};

// Returns the number for the next revision. No number is used twice.
uint64_t next_revision(const State& state);

// Returns the digest that represents a secret in fleet::Snapshot::secret_digests.
std::string secret_digest(const Json& value);

// Returns a copy of `state` with `change` applied.
State apply(const State& state, const Change& change);

}  // namespace clusterctl::controller
