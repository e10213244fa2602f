// Routes that tell callers who they are, and that sign a browser in and out.
#include <set>

#include "api/auth.h"
#include "api/authorization.h"
#include "api/page.h"
#include "api/resources.h"
#include "base/time.h"
#include "controller/state/core.h"
#include "controller/state/permission.h"
#include "http/body.h"
#include "http/rate_limit.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

constexpr int kSignInBurst = 30;
constexpr std::chrono::seconds kSignInInterval{1};
constexpr size_t kMaxSignInBody = 1024;

// A session outlives the process that has asked for it, so it remembers the user.
http::Identity with_login(const Request& r) {
  http::Identity out = r.identity;
  out.login = login_of(r);
  return out;
}

// Adds what the page needs in order to offer only what the caller may do.
void add_rights(const Controller& c, const Router& router, const Request& r, Json& out) {
  out["rights"] = out["job_kinds"] = out["routes"] = Json::array();
  for (const access::RightRule& rule : access::kRights) {
    if (has_right(r, rule.right)) out["rights"].push_back(rule.name);
  }
  for (const http::Route& route : router.routes()) {
    if (route.pattern.starts_with("/v1/") && has_right(r, route.right))
      out["routes"].push_back(route.method + " " + route.pattern);
  }
  for (const plan::Kind& kind : plan::kinds()) {
    if ((controller::names_workers(kind) || r.identity.grant.scope.empty()) &&
        has_right(r, Right::kRunJobs) && has_right(r, controller::right_for(kind)))
      out["job_kinds"].push_back(kind.name);
  }
  if (r.identity.grant.scope.empty()) return;
  const auto fleet = c.core().fleet();
  const controller::Caller caller = caller_of(r);
  const controller::Permission permission(caller, *fleet, c.core().catalog());
  std::set<std::string> names;
  for (const auto& [id, node] : fleet->nodes) {
    if (permission.check_record(node)) names.insert(node.name);
  }
  out["nodes"] = names;
}

Result<Response> who_am_i(const Controller& c, const Router& router, const Sessions& sessions,
                          const Request& r) {
  const auto wants_pass = r.query_bool("pass");
  if (!wants_pass) return fail(wants_pass.error());
  const http::Identity& me = r.identity;
  Json out{{"name", me.name},
           {"read_only", me.read_only || me.grant.only_reads()},
           {"roles", me.grant.roles.words()},
           {"scope", access::to_json(me.grant.scope)},
           {"expires", me.expires ? Json(format_time(*me.expires)) : Json()},
           {"manages_controllers", has_right(r, Right::kManageControllers)},
           {"page", page_version()}};
  add_rights(c, router, r, out);
  const std::string pass =
      *wants_pass ? sessions.make_pass(with_login(r), c.core().clock().now()) : "";
  if (!pass.empty()) out["pass"] = pass;
  return Response::json(out);
}

Result<Response> secret_answer(const char* key, const Result<Sessions::Secret>& secret) {
  if (!secret) return fail(secret.error());
  return Response::json({{key, secret->text}, {"expires", format_time(secret->expires)}}, 201);
}

Result<Response> create_code(const Controller& c, Sessions& sessions, const Request& r) {
  const auto body = http::json_body(r, true);
  if (!body) return fail(body.error());
  if (auto ok = check_keys(*body, {}, "a request for a code"); !ok) return fail(ok.error());
  return secret_answer("code", sessions.make_code(with_login(r), c.core().clock().now()));
}

Result<Response> create_session(const Controller& c, Sessions& sessions, const Request& r) {
  if (r.body.size() > kMaxSignInBody)
    return fail(Code::kTooLarge, "too_large", "the body is too large for a sign-in code");
  const auto body = http::json_body(r);
  if (!body) return fail(body.error());
  if (auto ok = check_keys(*body, {"code"}, "a sign-in request"); !ok) return fail(ok.error());
  const auto code = get_string(*body, "code");
  if (!code) return fail(code.error());
  const Time now = c.core().clock().now();
  const auto caller = sessions.take_code(*code, now);
  if (!caller || (caller->named_token && !c.core().state()->tokens.count(caller->token)))
    return fail(Code::kUnauthenticated, "bad_code", "the sign-in code is wrong, used or expired",
                "run clusterctl ui again");
  return secret_answer("token", sessions.open(*caller, now));
}

}  // namespace

void add_sign_in_routes(Router& router, const Controller& c,
                        const std::shared_ptr<Sessions>& sessions) {
  const auto limit = std::make_shared<http::RateLimit>(kSignInBurst, kSignInInterval);
  router.get(
      "/v1/me", Right::kOwnSession,
      [&c, &router, sessions](const Request& r) { return who_am_i(c, router, *sessions, r); },
      {"pass"});
  router.post("/v1/sign-in-codes", Right::kMakeSignInCodes,
              [&c, sessions](const Request& r) { return create_code(c, *sessions, r); });
  router.post("/v1/sessions", Right::kPublic,
              [&c, sessions, limit](const Request& r) -> Result<Response> {
                if (auto ok = http::check_rate(*limit, r); !ok) return fail(ok.error());
                return create_session(c, *sessions, r);
              });
  router.del("/v1/sessions/current", Right::kOwnSession,
             [sessions](const Request& r) -> Result<Response> {
               if (auto ok = http::no_body(r); !ok) return fail(ok.error());
               sessions->end(r.identity.session);
               return Response::no_content();
             });
}

}  // namespace clusterctl::api
