// Advises on a commission that selects nothing, because nodes have no host group or are pending.
// Internal to this room; pure.
#pragma once

#include <string>

#include "plan/context.h"

namespace clusterctl::plan {

// Names the nodes that could be commissioned, and the command that does it.
std::string hint_for_empty_commission(const Context& context);

}  // namespace clusterctl::plan
