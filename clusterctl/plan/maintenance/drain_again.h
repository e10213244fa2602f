// Drains a node again before it stops, in case somebody has activated it by hand.
// Pure; used only during the planning call.
#pragma once

#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns false if the node or the scheduler is broken, since no drain may hold up their repair.
bool can_drain_again(const Context& context, const Node& node);

// Refuses to stop a node in maintenance that a failed return has left active.
void check_drained(const Context& context, const Node& node, fleet::Problems& problems);

// Returns that drain for nodes that stay in maintenance, or no stage.
std::vector<Stage> drain_in_maintenance(const Context& context, NodeList nodes);

}  // namespace clusterctl::plan
