// Finds the voting members of a quorum service and decides which membership changes are safe.
// It is pure arithmetic on the last observation; any thread.
//
// `total` counts the voting members whatever their lifecycle state, and `reachable` those of them
// that answer.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "fleet/snapshot.h"

namespace clusterctl::fleet {

constexpr int majority(int total) {
  return total / 2 + 1;
}

struct Count {
  int total = 0;
  int reachable = 0;
  bool lacks_data = false;  // A reachable member lacks the data, and any election may choose it.
  // Returns how many more members may fail without losing the majority; negative if it is lost.
  int margin() const { return reachable - majority(total); }
  int tolerates() const { return lacks_data ? 0 : std::max(0, margin()); }
  bool operator==(const Count&) const = default;
};

// A voting member as last seen.
struct SeenMember {
  std::string node;  // node id; empty if the member is not in the fleet
  std::string name;
  std::string id;  // member id in the service
  bool reachable = false;
  bool leader = false;
  bool lacks_data = false;  // It answers and votes, but its own copy of the data is incomplete.
};

struct View {
  std::string service;
  std::vector<SeenMember> members;  // sorted by name
  std::optional<Time> observed;     // empty if the view is inferred from `applied` and presence

  Count count() const;
  const SeenMember* of(std::string_view node_id) const;
  std::string leader() const;                     // name, or empty
  std::vector<std::string> missing() const;       // names of members that do not answer
  std::vector<std::string> without_data() const;  // names
};

// Builds the view from the best reported member list. In this order, it prefers nodes in service to
// other commissioned ones, then reachable nodes, healthy reports and newer reports. Without any
// list, the members are the commissioned nodes that run the service and satisfy `is_manager`.
// A newer list of the same voters replaces the best one if it shows that their majority is lost.
// A member is unreachable if its node has disappeared, or if its own report is unhealthy and either
// newer, or from the same run and without a member list.
// Learners and workers do not vote.
View observe(const Snapshot& snapshot, const std::string& service,
             const std::function<bool(const Node&)>& is_manager);

// Returns true if the node's last report of some service lists it as the only voting member.
bool is_only_voter(const Node& node);
// Returns true if the node's last report says that the service runs, but does not answer in time.
bool is_slow(const Node& node, const std::string& service);

// A node's service report with a corrected member list.
struct CorrectedReport {
  std::string node, service;
  ServiceStatus status;
};
// Maps the id of each node that has given up a vote to the services in which it still votes.
using RemainingVotes = std::map<std::string, std::set<std::string>>;
// Returns corrected copies of the reports that still list those nodes as voters.
std::vector<CorrectedReport> without_votes(const Snapshot& snapshot,
                                           const RemainingVotes& given_up);

enum class Step {
  kFirst,       // found a cluster with its first manager
  kAdd,         // add a manager
  kRemove,      // remove or demote a reachable member
  kRemoveDead,  // remove a member that is permanently down
  kDisrupt,     // stop a member temporarily: upgrade, reboot, maintenance
  kFree,        // drain, pause, activate
};

struct StepCase {
  std::string service;  // It is empty if the case holds for several services of the managers.
  std::string node;     // name of the node the step is about
  Step step = Step::kFree;
  Count count;  // before the step
  bool force = false;
  bool allow_outage = false;
  bool recoverable = true;           // `cluster recover` can rebuild the service.
  bool others_stay = false;          // commissioned nodes remain that are not in the request
  std::vector<std::string> missing;  // names of members that do not answer, for the message
  // Names of members whose machines are up while this or another quorum service on them is not.
  std::vector<std::string> stopped;
  std::vector<std::string> slow;  // names of members that run, but do not answer in time
  // Names of other reachable members that may stop at any moment: those in maintenance, and those
  // that this request stops too. A step must be safe without them.
  std::vector<std::string> in_maintenance, along;
  std::vector<std::string> half_removed;  // names of members whose decommission has not finished
  int sure() const {
    return count.reachable - static_cast<int>(in_maintenance.size() + along.size());
  }
};

// Returns the hint for members whose machines are up while their services are not.
std::string start_hint(const std::vector<std::string>& stopped);
// Adds the way out of a lost majority of the managers to a hint on how to bring them back.
std::string with_recovery(std::string hint);
// Returns the hint for the `missing` members of a service. Those that have `stopped` come first,
// and those that are only `slow` come last.
std::string majority_hint(std::vector<std::string> missing, const std::vector<std::string>& stopped,
                          const std::vector<std::string>& slow = {});

// Returns nullopt if the step is safe, or else a problem "quorum" with the counts and a hint.
std::optional<Problem> check_step(const StepCase& c);
// Returns how many of `total` members must answer for the step, if its caller accepts an outage.
int needed_for(Step step, int total);
// Refuses to stop or remove the member `node` while an election could choose one without the data.
// An empty name stands for all members.
std::optional<Problem> check_election(const View& view, const std::string& node);
// Returns the count after the step, or during it for kDisrupt.
Count after(Step step, Count count);

}  // namespace clusterctl::fleet
