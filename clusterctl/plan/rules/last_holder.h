// Finds plans that take away the last node that can hold the virtual address.
// Internal to this room; used only during the planning call.
#pragma once

#include <optional>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns the problem "last_holder" if an update of another manager would keep the address. If
// nothing would, or the request is forced, it adds that problem to the plan's warnings instead.
std::optional<Problem> check_last_holder(const Context& context, Plan& plan);

}  // namespace clusterctl::plan
