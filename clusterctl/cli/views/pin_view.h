// Words the pins of the swarm's services and the copies of their data. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "base/json.h"

namespace clusterctl::cli {

// Returns a word for a table, or "" if the service has no local data.
std::string pin_cell(const Json& workload);
// These return "" if there is nothing to say.
std::string pin_sentence(const Json& workload);
std::string unused_copies(const Json& workload);

// Names the services whose stack files lack their pins, with the cost and the lines.
std::vector<std::string> advice_on_pins(const Json& workloads);

}  // namespace clusterctl::cli
