// Orders the nodes of rolling work, so that it causes one election and one move of the address, and
// so that a service which moves with its data finds a finished worker.
// Pure; used only during the planning call.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

// `nodes` lists managers first. If the request names its nodes, they keep their order.
void sort_for_work(const Context& context, NodeList& nodes);

}  // namespace clusterctl::plan
