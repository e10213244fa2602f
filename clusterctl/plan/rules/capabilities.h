// Decides which capabilities a node keeps when it changes its host group.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "plan/plan.h"

namespace clusterctl::plan {

// Returns the capabilities for the spec of a node that gets `group`. Requested ones win. Otherwise
// a node that changes its group gets that group's, and keeps those that belong to no group and not
// to the registry. An empty list means the group's defaults.
std::vector<std::string> capabilities_in(const catalog::Catalog& catalog, const fleet::Node& node,
                                         const std::string& old_group, const std::string& group,
                                         const std::vector<std::string>& requested);

// Returns a warning if the node loses a capability that it does not just have from its old group.
std::optional<Problem> warn_of_lost_capabilities(const catalog::Catalog& catalog,
                                                 const fleet::Node& node,
                                                 const SpecChange& desired);

}  // namespace clusterctl::plan
