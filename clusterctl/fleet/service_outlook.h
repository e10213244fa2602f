// One row of the table that says what some work will do to the swarm's services and containers.
// Plain values; any thread. The scheduler's role makes the rows (docs/dev/run-contract.md).
#pragma once

#include <string>
#include <vector>

#include "base/json.h"

namespace clusterctl::fleet {

struct ServiceOutlook {
  std::string name = {};
  std::string kind = {};     // "service" or "container"
  std::string outcome = {};  // "loses_data", "waits", "short_gap", "stays_up" or "not_running"
  std::vector<std::string> nodes = {};
  std::string why = {}, cure = {};
  bool refused = false;  // The work is refused because of this row.
  // Names the effect of its node's death: "waits", "starts_empty", "moves", "stays_up" or "".
  std::string death = {};
  bool operator==(const ServiceOutlook&) const = default;
};

// Reads the rows that a node has reported, and puts the worst first. It shortens what is too long,
// and drops rows that have no name or no known outcome.
std::vector<ServiceOutlook> read_outlooks(const Json& list);

Json to_json(const ServiceOutlook& row);
Json outlooks_json(const std::vector<ServiceOutlook>& rows);

}  // namespace clusterctl::fleet
