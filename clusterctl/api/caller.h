// Describes the sender of a request for the controller and its audit. Any thread.
#pragma once

#include <string>

#include "api/http_types.h"
#include "controller/state/caller.h"

namespace clusterctl::api {

controller::Trace trace_of(const Request& request);
controller::Caller caller_of(const Request& request, std::string reason = "");

}  // namespace clusterctl::api
