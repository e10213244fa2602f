// The table of node conditions: their words, severity and remedies, and what clears them.
// The rows are in conditions.cpp. A node has at most one condition of each type, sorted by type.
// Pure; any thread.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "fleet/node.h"

namespace clusterctl::fleet {

namespace condition {
inline constexpr std::string_view kDirty = "Dirty";
inline constexpr std::string_view kDrifted = "Drifted";
inline constexpr std::string_view kFailed = "Failed";
inline constexpr std::string_view kHardwareReplaced = "HardwareReplaced";
inline constexpr std::string_view kHostKeyChanged = "HostKeyChanged";
inline constexpr std::string_view kIdentityConflict = "IdentityConflict";
inline constexpr std::string_view kInterrupted = "Interrupted";
inline constexpr std::string_view kLeaveRequested = "LeaveRequested";
inline constexpr std::string_view kMaintenanceOverdue = "MaintenanceOverdue";
inline constexpr std::string_view kNeedsVerification = "NeedsVerification";
inline constexpr std::string_view kNotCleaned = "NotCleaned";
inline constexpr std::string_view kNotReturned = "NotReturned";
inline constexpr std::string_view kOldSshKey = "OldSshKey";
inline constexpr std::string_view kOldSwarmCa = "OldSwarmCa";
inline constexpr std::string_view kOldUnlockKey = "OldUnlockKey";
inline constexpr std::string_view kPending = "Pending";
inline constexpr std::string_view kReplaced = "Replaced";
inline constexpr std::string_view kShutDown = "ShutDown";
inline constexpr std::string_view kSuperseded = "Superseded";
}  // namespace condition

// The code of NeedsVerification after a change of availability that could not be undone.
inline constexpr std::string_view kUnsureAvailability = "unsure_availability";

enum class Severity {
  kNote,          // `clusterctl status` does not list it as a problem.
  kProblem,       // `clusterctl status` lists it.
  kNeedsOperator  // In addition, the drift policy starts no work on the node.
};

// A point that a node reaches in a job, and that may clear conditions.
enum class Milestone {
  kWorkStarted,         // A job that changes all of its nodes at once has started.
  kWorkSucceeded,       // The node was commissioned, updated or decommissioned.
  kApplied,             // The node was converged and verified, and `applied` records it.
  kCleanedUp,           // The node failed, and the cleanup after that succeeded.
  kVerified,            // All of its services are healthy.
  kProvenInService,     // The node was verified and does not stay in Maintenance.
  kMaintenanceEntered,  // The node was in service and is now in maintenance.
  kMaintenanceEnded
};

// A way out of a problem. controller/views/remedies.cpp says which nodes it fits and what it
// requests.
enum class Remedy {
  kCheck,
  kCleanUp,
  kCommissionAgain,
  kConfirmHardware,
  kDecommission,
  kDecommissionAgain,
  kEndMaintenance,
  kForgetHostKey,
  kPatchAgain,
  kPowerCycle,
  kRemoveAsDead,
  kRestoreAvailability,
  kUpdate,
  kUpdateAgain,
  kVerify
};

// The remedy of a problem if no job fits. The page knows `action`. A command with {node} or {addr}
// runs for each node, {nodes} names all of them, and {first} only the first.
struct Fallback {
  std::string_view label = {}, command = {}, action = {};
};
inline constexpr Fallback kInspect{"Show node", "clusterctl node inspect {first}", "inspect"};

// How the page marks a node that has the problem.
enum class Mark { kFault, kAway, kAsk, kWarning, kUnknown };

// Unless it is a note, a condition is also a health check. A note needs no mark, title or advice.
struct ConditionType {
  std::string_view word;
  Severity severity = Severity::kProblem;
  Mark mark = Mark::kFault;
  std::string_view title = {};  // It begins the row in `clusterctl health`.
  std::string_view meaning;
  std::string_view advice = {};
  std::string_view hint = "inspect";  // the verb in `clusterctl node VERB NAME`
  // The code that sets a condition may also clear it when its cause is gone.
  std::vector<Milestone> cleared_by = {};
  std::vector<Remedy> remedies = {};  // best first; only those that fit the node are offered
  Fallback fallback = kInspect;
};

// Returns the conditions, the most urgent first.
std::span<const ConditionType> condition_types();
// Returns the row of `word`. An unknown word, as a newer version may have stored, gets the
// defaults.
const ConditionType& condition_type(std::string_view word);
// The words are sorted, as the conditions of a node are.
std::vector<std::string_view> conditions_cleared_by(Milestone milestone);

const Condition* find_condition(const NodeStatus& status, std::string_view type);
inline bool has_condition(const NodeStatus& status, std::string_view type) {
  return find_condition(status, type) != nullptr;
}
// Returns true if parts of a cluster may be left on the machine.
inline bool owes_cleanup(const NodeStatus& status) {
  return has_condition(status, condition::kDirty) || has_condition(status, condition::kNotCleaned);
}
// Returns false, and keeps `since`, if the condition is already set with the same reason and job.
bool set_condition(NodeStatus& status, std::string_view type, std::string_view reason,
                   std::string_view job, Time now, std::string_view code = "");
bool clear_condition(NodeStatus& status, std::string_view type);

}  // namespace clusterctl::fleet
