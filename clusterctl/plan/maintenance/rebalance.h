// Plans the stage that spreads the replicas of the swarm's services. Pure; any thread.
#pragma once

#include <optional>

#include "plan/plan.h"

namespace clusterctl::plan {

// Builds the stage on a manager that answers. Returns nullopt if there is none.
std::optional<Stage> rebalance_stage(const fleet::Snapshot& snapshot,
                                     const catalog::Catalog& catalog);

}  // namespace clusterctl::plan
