// Orders the managers of rolling work so that it causes one election and one move of the address.
// Pure; used only during the planning call.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

// `nodes` lists managers first. If the request names its nodes, they keep their order.
void put_leaders_last(const Context& context, NodeList& nodes);

}  // namespace clusterctl::plan
