// The description of the interface, openapi.json, which is part of the binary. Any thread.
#pragma once

#include <string_view>

#include "api/http_types.h"

namespace clusterctl::api {

extern const std::string_view kOpenapiText;

// GET /openapi.json
void add_openapi_route(Router& router);

}  // namespace clusterctl::api
