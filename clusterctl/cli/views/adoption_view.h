// Formats what `cluster adopt` has found. Nodes that are alike share their lines.
// The functions are pure and thread-safe.
#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "cli/views/fitted_text.h"

namespace clusterctl::cli {

// Returns the members whose finding is "new", "known" or "left_out".
Json members_found_as(const Json& adoption, const std::string& finding);
// Returns the claims of the nodes' notes, or "" if they have none.
std::string adoption_claims_text(const Json& adoption, const Viewport& viewport);
// Returns everything else.
std::string adoption_text(const Json& adoption, const Viewport& viewport);

}  // namespace clusterctl::cli
