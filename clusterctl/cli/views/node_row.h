// Formats a node's fields for `node ls` and `node inspect`.
// The functions are pure and thread-safe.
#pragma once

#include <map>
#include <string>

#include "base/clock.h"
#include "base/json.h"
#include "cli/text.h"
#include "cli/views/fleet_health.h"

namespace clusterctl::cli {

// Returns true unless the node is Unallocated or Decommissioned.
bool is_commissioned(const Json& node);
// Returns the node's host group, or else the usual one for the role that its capabilities ask for.
std::string placed_host_group(const Json& node);
// These return the desired value, or "applied→desired" while the two differ.
TableCell group_cell(const Json& node);
TableCell capabilities_cell(const Json& node);
std::string shown_availability(const Json& node);
// Returns the reason, owner and period of the node's maintenance, or "" if none was requested.
std::string shown_maintenance(const Json& node);
// Members that the newest healthy report lists as unreachable, mapping "SERVICE ID" to the time of
// that report. A stopped member cannot report its own failure, so its peers' reports are used.
using UnreachableMembers = std::map<std::string, std::string>;
UnreachableMembers unreachable_members(const Json& nodes);
using AgeWording = std::string (*)(const Json& time, Time now);
// Returns "healthy (45s ago)", "unknown (2h00m ago)" if the node's facts are old, or one line of
// problems: conditions, unhealthy services, disappearance.
std::string shown_health(const Json& node, Time now, const FleetHealth& health,
                         const UnreachableMembers& missed = {}, AgeWording age = ago);
// Returns the health with its tone. A terminal gets rounded ages.
TableCell health_cell(const Json& node, Time now, const FleetHealth& health,
                      const UnreachableMembers& missed = {});
// Empties the cell for a terminal if the node is decommissioned.
TableCell unless_it_has_left(const Json& node, TableCell cell);
// Returns the availability, in the tone of a warning unless the node is and stays active.
TableCell availability_cell(const Json& node);
// Returns "manager", "manager (leader)" or "worker".
std::string shown_role(const Json& node, const std::string& leader);
// Returns a list such as "etcd 3.4.23, swarm 20.10.24", omitting the service `except`.
std::string shown_services(const Json& node, const std::string& except);
// Returns the leader's name from the newest observation (swarm or UCP, else etcd), or "" if it
// is unknown or the majority is lost.
std::string leader_of(const Json& nodes, const FleetHealth& health);

}  // namespace clusterctl::cli
