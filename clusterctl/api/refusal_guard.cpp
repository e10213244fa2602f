#include "api/refusal_guard.h"

#include <fmt/format.h>

#include "access/api_token.h"
#include "api/auth.h"
#include "api/caller.h"
#include "base/strings.h"
#include "http/problem.h"
#include "http/shares.h"

namespace clusterctl::api {

void RefusalGuard::see(const Request& request, Response& response) {
  if (response.status != 401 && response.status != 403) return;
  const Json problem = parse_json_object(response.body, "a refusal").value_or(Json::object());
  const std::string code = get_string(problem, "code").value_or("");
  if (code == "trial" || code == "not_writable") return;  // The caller is not to blame.
  // A browser asks without a token before it shows the form to sign in.
  if (code == "no_token" && (request.method == "GET" || request.method == "HEAD")) return;
  controller::Trace trace = trace_of(request);
  const std::string& name = request.identity.name;
  // The id of a revoked or expired token says whose it was.
  if (name.empty())
    trace.token = access::api_token_id(bearer_of(request).value_or("")).value_or("");
  if (trace.route.empty()) trace.route = "request";
  if (count_) {
    count_(controller::Caller::person(name == "anonymous" ? "" : name, "", std::move(trace)),
           fmt::format("{} {}: {} ({})", truncate_utf8(request.method, 16),
                       http::loggable_path(request), get_string(problem, "detail").value_or(""),
                       code));
  }
  if (const auto delay = limit_.reserve(http::network_of(request.peer), kLongestDelay)) {
    response.delay = *delay;
    return;
  }
  response = http::problem_response(Error{Code::kTooMany,
                                          "too_many",
                                          "too many requests from this address were refused",
                                          "check the token and its role before you try again",
                                          {}});
}

}  // namespace clusterctl::api
