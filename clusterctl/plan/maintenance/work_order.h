// Orders the nodes of rolling work, so that it moves the address and each service's data only once.
// Pure; used only during the planning call.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

// Leaders go last, for a single election, and so do workers with data to move.
// `nodes` lists managers first. If the request names its nodes, they keep their order.
void sort_for_work(const Context& context, NodeList& nodes);

}  // namespace clusterctl::plan
