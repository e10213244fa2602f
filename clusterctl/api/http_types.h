// Short names for the three HTTP types that every resource uses.
#pragma once

#include "http/message.h"
#include "http/router.h"

namespace clusterctl::api {

using http::Request;
using http::Response;
using http::Router;

}  // namespace clusterctl::api
