// Makes the cells of tables that a terminal shows more briefly than a script reads them.
// The functions are pure and thread-safe.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/json.h"
#include "cli/table.h"

namespace clusterctl::cli {

// Returns "45s ago", "5m ago", "in 3h" and so on, or "" if the time is missing.
std::string relative_time(const Json& time, Time now);
// Returns the ranges of the names. If they are wider than `room`, they end with "…" after a comma.
std::string ranges_up_to(const std::vector<std::string>& names, int room);
// Returns "worker[1-200]", or "200 nodes" if the ranges are wider than `room`. A single name may
// be half as wide again.
std::string ranges_or_node_count(const std::vector<std::string>& names, int room);

TableCell time_cell(const Json& time, Time now);
TableCell job_id_cell(const std::string& id);
TableCell state_cell(const std::string& state);
// For a caller, which the daemon names by its user id.
TableCell caller_cell(const std::string& caller);
// For an entry of the events or of a node's history.
TableCell event_message_cell(const Json& event);

}  // namespace clusterctl::cli
