// Serves openapi.json, the description of the API that is embedded in the binary.
// Any thread.
#pragma once

#include <string_view>

#include "api/http_types.h"

namespace clusterctl::api {

extern const std::string_view kOpenapiText;

// Adds GET /openapi.json.
void add_openapi_route(Router& router);

}  // namespace clusterctl::api
