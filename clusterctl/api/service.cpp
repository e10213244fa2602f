#include "api/service.h"

#include <chrono>

#include "api/page.h"
#include "base/log.h"
#include "http/problem.h"
#include "http/target.h"

namespace clusterctl::api {
namespace {

// All files of the page count as one route in the metrics.
constexpr std::string_view kPageRoute = "/";

}  // namespace

Response Service::handle(Request& request) const {
  const auto begin = std::chrono::steady_clock::now();
  Response response = route(request);
  if (request.route != kPageRoute) response.headers.emplace_back("Cache-Control", "no-store");
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
  const bool reads = request.method == "GET" || request.method == "HEAD";
  const auto took = std::chrono::steady_clock::now() - begin;
  if (times_) times_->add(request, response.status, took);
  if (!reads || response.status >= 500) {
    log::info("request {}: {} {} by {} from {}: {} in {} ms", request.id, request.method,
              http::loggable_path(request),
              request.identity.name.empty() ? "nobody" : request.identity.name,
              request.peer.address, response.status,
              std::chrono::duration_cast<std::chrono::milliseconds>(took).count());
  }
  return response;
}

Response Service::route(Request& request) const {
  auto identity = auth_.check(request);
  if (!identity) return http::problem_response(identity.error());
  request.identity = std::move(*identity);
  if (asks_for_page(request)) {
    request.route = kPageRoute;
    return page_response(request);
  }
  if (auto parsed = http::parse_target(request); !parsed)
    return http::problem_response(parsed.error());
  Response response = router_.handle(request);
  if (response.stream) response.still_allowed = auth_.still_allowed(request.identity);
  return response;
}

}  // namespace clusterctl::api
