// Hides the values of variables in an answer, for callers that may not read them.
// It works on the finished text, so it also covers cached lists, streams and routes that are added
// later. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "api/http_types.h"

namespace clusterctl::api {

// Replaces each value of every JSON member whose name is "vars" or ends in "_vars". The text must
// be compact JSON, or lines of it.
std::string with_hidden_variables(std::string_view text);

void hide_variables(Response& response);

}  // namespace clusterctl::api
