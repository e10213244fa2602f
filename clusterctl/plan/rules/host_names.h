// Warns about machines whose host name the role `base` will change to their node's name.
// Pure; any thread.
#pragma once

#include <optional>

#include "plan/plan.h"

namespace clusterctl::plan {

// Returns one warning "renamed" for all targets that `plan` renames, or nullopt if there are none.
// Machines whose current host name is not known yet are skipped.
std::optional<Problem> warn_of_renames(const fleet::Snapshot& snapshot,
                                       const catalog::Catalog& catalog, const Request& request,
                                       const Plan& plan);

}  // namespace clusterctl::plan
