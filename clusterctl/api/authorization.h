// Decides whether an authenticated caller has the right that a route needs (access/rights.h).
// Pure; any thread.
#pragma once

#include "api/http_types.h"
#include "base/json.h"

namespace clusterctl::api {

// Fails with kForbidden unless request.identity may use the route. `route` is null if no route fits
// the request; a read-only token is then refused unless it only reads.
Status authorize(const Request& request, const http::Route* route);
// Returns true if this request would be allowed on a route with that right. It is for display only.
bool has_right(const Request& request, Right right);

// A look runs Ansible with the request's variables, which a token for reading must not cause.
void drop_look_of_reader(const Request& request, Json& body);

}  // namespace clusterctl::api
