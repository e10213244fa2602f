// Lays out `status`, and shortens it from the least important part until it fits the screen.
// The functions are pure and thread-safe.
#pragma once

#include <string>

#include "base/json.h"
#include "cli/wrap.h"

namespace clusterctl::cli {

// `status` is the answer of /v1/status with `health`.
std::string status_text(const Json& status, const Screen& screen, bool color);

}  // namespace clusterctl::cli
