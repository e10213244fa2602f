// Named tokens: GET and POST /v1/tokens, DELETE /v1/tokens/{t}, and the confirmation of one.
#include "controller/tokens.h"

#include <algorithm>

#include "api/fields.h"
#include "api/resources.h"
#include "controller/state/core.h"
#include "controller/state/permission.h"
#include "http/body.h"
#include "http/paging.h"
#include "http/problem.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

bool covers_no_node(const Controller& c, const access::Grant& grant) {
  const auto fleet = c.core().fleet();
  const auto holder = controller::Caller::person("", "", {}, grant);
  const controller::Permission permission(holder, *fleet, c.core().catalog());
  for (const auto& [id, node] : fleet->nodes) {
    if (permission.covers(node)) return false;
  }
  return !grant.scope.empty();
}

}  // namespace

void add_token_routes(Router& router, Controller& c) {
  router.get(
      "/v1/tokens", Right::kReadTokens,
      [&c](const Request& r) -> Result<Response> {
        Json list = Json::array();
        const auto state = c.core().state();
        for (const auto& [id, token] : state->tokens) list.push_back(access::token_view(token));
        std::sort(list.begin(), list.end(),
                  [](const Json& a, const Json& b) { return a["name"] < b["name"]; });
        return paged_answer(r, {{"tokens", std::move(list)}}, "tokens", true);
      },
      http::paged());
  router.post("/v1/tokens", Right::kManageTokens, [&c](const Request& r) -> Result<Response> {
    auto body = http::json_body(r);
    if (!body) return fail(body.error());
    auto made = c.tokens().create(*body, caller_of(r));
    if (!made) return fail(made.error());
    Json out = access::token_view(made->token);
    out["token"] = made->text;
    if (covers_no_node(c, made->token.grant)) {
      std::vector<Problem> warnings;
      warnings.push_back({"empty_scope",
                          "no worker is in the scope " + made->token.grant.scope.text(),
                          "check its spelling with clusterctl node ls", ""});
      out["warnings"] = http::warnings_json(warnings);
    }
    return Response::json(out, 201).with("Location", "/v1/tokens/" + made->token.id);
  });
  router.post("/v1/tokens/{t}/confirm", Right::kManageTokens,
              [&c](const Request& r) -> Result<Response> {
                Status done = http::json_body(r, true).and_then(
                    [](const Json& body) { return check_keys(body, {}, "the request"); });
                if (done) done = c.tokens().confirm(r.param("t"), caller_of(r));
                if (!done) return fail(done.error());
                return Response::no_content();
              });
  router.del("/v1/tokens/{t}", Right::kManageTokens, [&c](const Request& r) -> Result<Response> {
    if (auto ok = http::no_body(r); !ok) return fail(ok.error());
    if (auto ok = c.tokens().revoke(r.param("t"), caller_of(r)); !ok) return fail(ok.error());
    return Response::no_content();
  });
}

}  // namespace clusterctl::api
