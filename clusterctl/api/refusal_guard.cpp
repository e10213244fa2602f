#include "api/refusal_guard.h"

#include <format>

#include "access/api_token.h"
#include "api/auth.h"
#include "api/caller.h"
#include "base/mask.h"
#include "base/strings.h"
#include "fleet/input_checks.h"
#include "http/problem.h"
#include "http/shares.h"
#include "plan/kinds.h"

namespace clusterctl::api {
namespace {

// Adds the kind of job and the nodes that the request names, as far as they are plain names.
void add_targets(const Request& request, controller::AuditEntry& entry) {
  constexpr size_t kLargestBody = 64 << 10, kMostNodes = 200;
  Json body = Json::object();
  if (request.body.size() <= kLargestBody)
    body = parse_json_object(request.body, "the request").value_or(body);
  if (entry.act == "plan") body = get_object(body, "job").value_or(Json::object());
  const std::string kind = get_string(body, "kind").value_or("");
  if (contains(plan::kind_names(), kind) && (entry.act == "plan" || entry.act == "job-start"))
    entry.act = kind;
  std::vector<std::string> names = get_strings(body, "nodes").value_or(std::vector<std::string>());
  names.resize(std::min(names.size(), kMostNodes));
  names.push_back(request.param(request.route.ends_with("/node/{name}") ? "name" : "n"));
  for (const std::string& name : names) {
    if (fleet::check_name(name) && mask_tokens(name) == name) entry.nodes.emplace_back(name, "");
  }
}

controller::AuditEntry entry_of_refusal(const Request& request, const std::string& why) {
  const std::string& name = request.identity.name;
  controller::AuditEntry out = controller::audit_entry_of(
      caller_of(request), std::format("{} {}: {}", truncate_utf8(request.method, 16),
                                      http::loggable_path(request), why));
  if (name.empty() || name == "anonymous") {
    out.who.clear();
    // The id of a revoked or expired token says whose it was.
    out.trace.token = access::api_token_id(bearer_of(request).value_or("")).value_or("");
  } else {
    add_targets(request, out);
  }
  return out;
}

}  // namespace

void RefusalGuard::see(const Request& request, Response& response) {
  if (response.status != 401 && response.status != 403) return;
  const Json problem = parse_json_object(response.body, "a refusal").value_or(Json::object());
  const std::string code = get_string(problem, "code").value_or("");
  if (code == "trial" || code == "not_writable") return;  // The caller is not to blame.
  // A browser asks without a token before it shows the form to sign in.
  if (code == "no_token" && (request.method == "GET" || request.method == "HEAD")) return;
  if (count_)
    count_(entry_of_refusal(
        request, std::format("{} ({})", get_string(problem, "detail").value_or(""), code)));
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
