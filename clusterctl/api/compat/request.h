// Parses the request body, which has the same form on all of contiv's routes.
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "api/http_types.h"

namespace clusterctl::api::compat {

struct Body {
  std::vector<std::string> nodes, addrs;
  std::string host_group;
  Json extra_vars = Json::object();  // parsed; clients send it as a string
  Json monitor_event, config;        // null if missing or empty
};

// Treats empty fields as missing, because contiv's clients send every field with every request. A
// missing body counts as an empty one.
Result<Body> read_body(const Request& request);

// Returns true for null, "", [], {}, false, 0, and containers that hold only such values.
bool is_empty_value(const Json& value);

}  // namespace clusterctl::api::compat
