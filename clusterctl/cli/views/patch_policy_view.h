// Formats the patch policy, its windows, and what would be in their way. Pure; any thread.
#pragma once

#include <string>

#include "base/json.h"
#include "cli/views/fitted_text.h"

namespace clusterctl::cli {

std::string patch_policy_text(const Json& policy, const Viewport& viewport);

}  // namespace clusterctl::cli
