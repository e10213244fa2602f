// The routes that search addresses for machines, with the controller's key.
#include "api/resources.h"
#include "controller/nodes/discoveries.h"
#include "http/body.h"

namespace clusterctl::api {

void add_discovery_routes(Router& router, controller::Controller& c) {
  router.post("/v1/discoveries", Right::kDiscover, [&c](const Request& r) -> Result<Response> {
    const auto body = http::json_body(r);
    if (!body) return fail(body.error());
    const auto started = c.discoveries().start(*body, caller_of(r));
    if (!started) return fail(started.error());
    if (!started->contains("id")) return Response::json(*started);  // a dry run
    return Response::json(*started, 202)
        .with("Location", "/v1/discoveries/" + plain_text(started->at("id")));
  });
  router.get("/v1/discoveries/{id}", Right::kRead, [&c](const Request& r) -> Result<Response> {
    const auto discovery = c.discoveries().get(r.param("id"));
    if (!discovery) return fail(discovery.error());
    return Response::json(*discovery);
  });
}

}  // namespace clusterctl::api
