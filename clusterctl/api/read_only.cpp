#include "api/read_only.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/strings.h"
#include "http/body.h"
#include "http/target.h"

namespace clusterctl::api {
namespace {

bool any_request(const Request&) {
  return true;
}

bool dry_by_query(const Request& request) {
  return request.query_bool("dry_run").value_or(false);
}

bool dry_by_body(const Request& request) {
  const auto body = http::json_body(request);
  return body && get_bool(*body, "dry_run").value_or(false);
}

// The plan of a document or of changes shows whether a given value equals a stored secret, which
// would let the caller test guesses.
bool dry_without_values(const Request& request) {
  const auto body = http::json_body(request);
  return body && !body->contains("document") && !body->contains("changes") && dry_by_body(request);
}

struct HarmlessRoute {
  std::string_view method, pattern;
  bool (*allows)(const Request&);
  std::string_view hint = "it may ask for a dry run";
};

constexpr std::array kHarmlessRoutes{
    HarmlessRoute{"POST", "v1/jobs", dry_by_body},
    HarmlessRoute{"POST", "v1/jobs/*/resume", dry_by_body},
    HarmlessRoute{"POST", "v1/jobs/*/retry", dry_by_body},
    HarmlessRoute{
        "POST", "v1/plans", dry_without_values,
        "it may ask for a dry run of a job or a revision, but not of a document or changes"},
    HarmlessRoute{"PATCH", "v1/cluster", dry_by_query},
    HarmlessRoute{"POST", "v1/nodes/*/confirm-hardware", dry_by_query},
    HarmlessRoute{"POST", "v1/nodes/*/rename", dry_by_query},
    HarmlessRoute{"POST", "v1/sign-in-codes", any_request},
    HarmlessRoute{"DELETE", "v1/sessions/current", any_request},
};

const HarmlessRoute* harmless_route(const Request& request) {
  const auto fits = [](const std::string& wanted, const std::string& given) {
    return wanted == "*" || wanted == given;
  };
  for (const HarmlessRoute& route : kHarmlessRoutes) {
    if (route.method == request.method &&
        std::ranges::equal(split(route.pattern, '/'), request.segments, fits))
      return &route;
  }
  return nullptr;
}

}  // namespace

Status check_read_only(const Request& request, const std::string& token_name) {
  if (request.method == "GET" || request.method == "HEAD") return {};
  Request parsed = request;  // authentication comes before the target is parsed
  const HarmlessRoute* route = http::parse_target(parsed) ? harmless_route(parsed) : nullptr;
  if (route && route->allows(parsed)) return {};
  return fail(Code::kForbidden, "read_only",
              fmt::format("the token {} is for reading only", token_name),
              std::string(route ? route->hint : ""));
}

void drop_look_of_reader(const Request& request, Json& body) {
  if (!request.identity.read_only || !body.is_object()) return;
  body.erase("look");
  if (const auto job = body.find("job"); job != body.end() && job->is_object()) job->erase("look");
}

}  // namespace clusterctl::api
