// The route POST /v1/sealing-key/rotate, which replaces the key that seals the store. Any thread.
#pragma once

#include <functional>
#include <string>

#include "api/http_types.h"
#include "controller/controller.h"

namespace clusterctl::api {

struct SealingKeyView {
  std::string id;  // of the key in use; empty while secrets are stored in clear
  std::string file;
};
using RotateSealingKey = std::function<Result<SealingKeyView>(bool dry_run)>;

void add_sealing_key_route(Router& router, controller::Controller& controller,
                           RotateSealingKey rotate);

}  // namespace clusterctl::api
