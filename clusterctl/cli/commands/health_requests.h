// Asks the daemon for what its looks have found. Single-threaded.
#pragma once

#include <string>

#include "cli/session.h"
#include "cli/views/fleet_health.h"

namespace clusterctl::cli {

Result<FleetHealth> read_fleet_health(Session& session);

// Returns all nodes, reduced to their names, lifecycles and the outcome and time of their reports.
Result<Json> read_node_reports(Session& session);

// Returns an answer of /v1/workloads or /v1/workloads/tasks, with all pages of its list `key`.
Result<Json> read_workloads(Session& session, const std::string& path, const Query& query,
                            const std::string& key);

}  // namespace clusterctl::cli
