// Decides which requests a read-only token may make: reading, dry runs and its own sign-in.
// Pure; any thread.
#pragma once

#include "api/http_types.h"

namespace clusterctl::api {

// Fails with kForbidden "read_only" for every request that is not known to be harmless.
Status check_read_only(const Request& request, const std::string& token_name);

}  // namespace clusterctl::api
