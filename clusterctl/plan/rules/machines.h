// Repeats the hardware placement rules once the `check` stage has inspected the machines.
// A request can be accepted before their hardware is known. Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "plan/plan.h"

namespace clusterctl::plan {

// `snapshot` holds the detected hardware. `places` and `services` hold the planned spec values and
// services, by node id. Each problem names its node.
std::vector<Problem> check_machines(
    const fleet::Snapshot& snapshot, const catalog::Catalog& catalog, const Request& request,
    const std::map<std::string, SpecChange>& places,
    const std::map<std::string, std::vector<std::string>>& services);

}  // namespace clusterctl::plan
