// Recognises the nodes on which a service upgrade has nothing to do.
// Pure; any thread.
#pragma once

#include "plan/plan.h"

namespace clusterctl::plan {

inline constexpr const char* kOtherVersionHint =
    "give --version one that is on offer, or leave it out for the newest";

// 20.10 is met by 20.10 and 20.10.24, but not by 20.100. An epoch in `wanted` does not count. The
// role `base` has the same rule.
bool meets_version(std::string_view installed, std::string_view wanted);

// Returns true if the request is an upgrade to the version that the node last reported, the service
// was healthy then, and the request asks for nothing else.
bool has_wanted_version(const Request& request, const fleet::Node& node);

// Returns the `applied` state of such a node once it is verified. Only the version changes in it.
fleet::Applied applied_with_version(const fleet::Snapshot& snapshot,
                                    const catalog::Catalog& catalog, const Request& request,
                                    const fleet::Node& node);

}  // namespace clusterctl::plan
