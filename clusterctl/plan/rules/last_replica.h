// Finds plans that take away the last replica of the registry.
// Internal to this room; used only during the planning call.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

// Adds the warning "last_replica" if the nodes that stay will have no registry afterwards.
void warn_of_last_replica(const Context& context, Plan& plan);

}  // namespace clusterctl::plan
