// Plans the stage that spreads the replicas of the swarm's services. Pure; any thread.
#pragma once

#include <optional>

#include "plan/plan.h"

namespace clusterctl::plan {

// Returns true if the stage may stop containers on this node, which its inventory then has.
bool answers_for_tasks(const fleet::Node& node);

// Builds the stage on a manager that answers. Returns nullopt if there is none.
std::optional<Stage> rebalance_stage(const fleet::Snapshot& snapshot,
                                     const catalog::Catalog& catalog);

}  // namespace clusterctl::plan
