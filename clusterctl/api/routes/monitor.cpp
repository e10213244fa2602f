// The route for reports from monitors.
#include "api/resources.h"
#include "controller/nodes/presence.h"
#include "http/body.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

Result<Response> take_event(Controller& c, const Request& request) {
  auto body = http::json_body(request);
  if (!body) return fail(body.error());
  const auto seen = c.presence().report(*body, {}, caller_of(request));
  if (!seen) return fail(seen.error());
  Json nodes = Json::array();
  for (const controller::Seen& s : *seen) {
    nodes.push_back({{"name", s.label},
                     {"node", s.node},
                     {"id", s.id},
                     {"finding", fleet::word(s.finding)},
                     {"message", s.message}});
  }
  return Response::json({{"nodes", std::move(nodes)}});
}

}  // namespace

void add_monitor_routes(Router& router, Controller& c) {
  router.post("/v1/monitor/event", Right::kReportPresence,
              [&c](const Request& r) { return take_event(c, r); });
}

}  // namespace clusterctl::api
