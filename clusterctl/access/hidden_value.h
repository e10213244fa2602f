// The text that stands for the value of a variable, for callers that may not read it.
#pragma once

#include <string_view>

namespace clusterctl::access {

inline constexpr std::string_view kHiddenValue = "(hidden)";

}  // namespace clusterctl::access
