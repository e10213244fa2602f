// Pure functions that change a node record and advance its generation and resource_version.
// The controller applies them to a copy and commits it. `generation` grows with the spec, and
// `resource_version` with spec, lifecycle, conditions, applied and services. Presence, last_seen,
// hardware and observation times change neither. A bool result says whether anything changed. Any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "fleet/conditions.h"
#include "fleet/lifecycle.h"
#include "fleet/node_json.h"
#include "fleet/snapshot.h"

namespace clusterctl::fleet {

// Fails with kConflict "name_taken" or "addr_taken" and names the other node. `except` is the id of
// the node being changed.
Status check_unique(const Snapshot& snapshot, std::string_view name, const std::string& addr,
                    std::string_view except = "");

// Returns the record of a new node.
Result<Node> add_node(const Snapshot& snapshot, const NewNode& request, std::string id, Time now);
// Returns the acceptance of a machine that announces itself. What an operator adds is accepted.
Acceptance acceptance_by_policy(const Cluster& cluster);
// Fails with kConflict "commissioned" while the node is in service or busy.
Status check_removable(const Node& node);

bool set_spec(Node& node, NodeSpec spec);
// Applies a PATCH to the spec. It refuses changes that need a job and addresses that are taken.
Result<bool> patch_node(const Snapshot& snapshot, Node& node, const Json& body, Time now);

// Makes the transition for `event` (lifecycle.h) and stores the old state in `previous`.
Status apply_event(Node& node, Event event);

// Records a verified configuration. Clears the successor and the conditions that
// Milestone::kApplied clears.
bool set_applied(Node& node, Applied applied);
// Records a verified change of only the availability.
bool set_applied_availability(Node& node, Availability availability);
// Records the node that replaced this one.
bool set_successor(Node& node, const std::string& id);
// Records the path of the node's Python; "" clears it.
bool set_interpreter(Node& node, const std::string& path);
// Sets the maintenance record; nullopt removes it.
bool set_maintenance(Node& node, std::optional<Maintenance> maintenance);
// Clears `applied` and all service reports, including their member ids.
bool clear_applied(Node& node);
// Stores a service report. An unhealthy report without member_id keeps the recorded id, which is
// needed to remove the member later.
bool record_service(Node& node, const std::string& service, ServiceStatus status);
// Returns the version of the package that the node has of this service, or "" if it is not known.
std::string installed_package(const Node& node, const std::string& service);
bool forget_service(Node& node, const std::string& service);
bool record_hardware(Node& node, Hardware hardware);
// A node in service that reappears gets NeedsVerification, since it may have changed meanwhile.
bool set_presence(Node& node, Presence presence, Time now);
bool set_condition(Node& node, std::string_view type, std::string_view reason, std::string_view job,
                   Time now, std::string_view code = "");
bool clear_condition(Node& node, std::string_view type);
// Records a run that may have left processes on the node. Only the newest 16 are kept.
bool add_fence(Node& node, const std::string& run);
bool clear_fences(Node& node, const std::vector<std::string>& runs);

}  // namespace clusterctl::fleet
