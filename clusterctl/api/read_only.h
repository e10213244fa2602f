// Decides which requests a read-only token may make: reading, dry runs and its own sign-in.
// Pure; any thread.
#pragma once

#include "api/http_types.h"
#include "base/json.h"

namespace clusterctl::api {

// Fails with kForbidden "read_only" for every request that is not known to be harmless.
Status check_read_only(const Request& request, const std::string& token_name);

// A look runs Ansible with the request's variables, which a token for reading must not cause.
void drop_look_of_reader(const Request& request, Json& body);

}  // namespace clusterctl::api
