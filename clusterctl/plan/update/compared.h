// These functions plan the rest of an update once its check has compared the nodes.
// Pure; any thread. All nodes must be commissioned targets of that check.
#pragma once

#include <string>
#include <vector>

#include "plan/plan.h"

namespace clusterctl::plan {

// Returns why the node needs its batch even if the check found no difference, or "".
std::string reason_to_converge(const Request& request, const Stage& check, const fleet::Node& node);

// Returns the `applied` state of a node that was found to be up to date.
fleet::Applied applied_as_compared(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                                   const Request& request, const Stage& check,
                                   const fleet::Node& node);

// Plans an accepted update again, for these nodes only.
Plan plan_remaining(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                    const Request& request, std::vector<const fleet::Node*> nodes);

}  // namespace clusterctl::plan
