// Routes that accept, reject or rename a node, settle its identity and show its history.
// add_node_routes() registers them.
#pragma once

#include "api/http_types.h"
#include "controller/controller.h"

namespace clusterctl::api {

void add_node_action_routes(Router& router, controller::Controller& controller);

}  // namespace clusterctl::api
