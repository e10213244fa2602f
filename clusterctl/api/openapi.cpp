#include "api/openapi.h"

#include <memory>
#include <string>

namespace clusterctl::api {

void add_openapi_route(Router& router) {
  const auto text = std::make_shared<const std::string>(kOpenapiText);
  router.get("/openapi.json",
             [text](const Request&) -> Result<Response> { return Response::json(text); });
}

}  // namespace clusterctl::api
