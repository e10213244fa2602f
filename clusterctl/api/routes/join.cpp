// Routes for machines that join or leave, and for join tokens.
#include <format>
#include <memory>

#include "api/fields.h"
#include "api/resources.h"
#include "controller/nodes/join_requests.h"
#include "controller/nodes/join_tokens.h"
#include "controller/state/core.h"
#include "controller/state/ssh_keys.h"
#include "fleet/words.h"
#include "http/body.h"
#include "http/paging.h"
#include "http/rate_limit.h"
#include "plan/capabilities.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

constexpr size_t kMaxAnnouncement = 32 << 10;
// A join takes two requests. An attacker would have to guess 130 bits.
constexpr int kBurst = 30;
constexpr std::chrono::milliseconds kInterval{1000};

// Limits the rate and size of an unauthenticated request before parsing its body.
Result<Json> unauthenticated_body(http::RateLimit& limit, const Request& r) {
  if (auto ok = check_rate(limit, r); !ok) return fail(ok.error());
  if (r.body.size() > kMaxAnnouncement)
    return fail(Code::kTooLarge, "too_large",
                std::format("the body is larger than {} bytes", kMaxAnnouncement));
  return http::json_body(r);
}

// Returns the command that the operator should run next, or "" if there is none.
std::string next_command(const fleet::Node& node, const catalog::Catalog& catalog) {
  const std::string group =
      plan::placed_group(catalog, node.spec).empty() ? " --host-group GROUP" : "";
  if (node.spec.acceptance != fleet::Acceptance::kAccepted)
    return std::format("clusterctl node accept {}{}", node.name, group);
  if (fleet::is_commissioned(node)) return "";
  return std::format("clusterctl node commission {}{}", node.name, group);
}

Result<Response> take_join(Controller& c, http::RateLimit& limit, const Request& r) {
  const auto body = unauthenticated_body(limit, r);
  if (!body) return fail(body.error());
  const auto joined = c.join_requests().join(*body, trace_of(r));
  if (!joined) return fail(joined.error());
  const fleet::Node& node = joined->node;
  const auto fleet = c.core().fleet();
  Json out{{"node", node.name},
           {"id", node.id},
           {"finding", fleet::word(joined->admission.finding)},
           {"message", joined->admission.message},
           {"acceptance", fleet::word(node.spec.acceptance)},
           {"user", node.spec.ssh.user.empty() ? c.core().settings().run_defaults.user
                                               : node.spec.ssh.user},
           {"public_key", controller::ssh_public_key(c.core().settings(), *c.core().state())},
           {"cluster", {{"id", fleet->cluster.id}, {"name", fleet->cluster.shown_name()}}},
           {"next", next_command(node, c.core().catalog())}};
  if (!joined->leave_secret.empty()) out["leave_secret"] = joined->leave_secret;
  return Response::json(out);
}

Result<Response> take_leave(Controller& c, http::RateLimit& limit, const Request& r) {
  const auto body = unauthenticated_body(limit, r);
  if (!body) return fail(body.error());
  const auto left = c.join_requests().leave(*body, trace_of(r));
  if (!left) return fail(left.error());
  return Response::json({{"left", *left}}, *left ? 200 : 202);
}

Json shown_token(const Controller& c, const controller::JoinToken& token) {
  return to_json(token, c.core().clock().now());
}

Result<Response> create_join_token(Controller& c, const PackageOffer& packages, const Request& r) {
  auto body = http::json_body(r, true);
  if (!body) return fail(body.error());
  const auto made = c.join_tokens().create(*body, caller_of(r));
  if (!made) return fail(made.error());
  Json out = shown_token(c, made->token);
  out["token"] = made->text;
  if (const std::string pin = install_pin(packages); !pin.empty()) out["install_pin"] = pin;
  return Response::json(out, 201).with("Location", "/v1/join-tokens/" + made->token.id);
}

Result<Response> revoke_join_token(Controller& c, const Request& r) {
  if (auto ok = http::no_body(r); !ok) return fail(ok.error());
  const auto token = c.join_tokens().revoke(r.param("id"), caller_of(r));
  if (!token) return fail(token.error());
  return Response::json(shown_token(c, *token));
}

}  // namespace

void add_join_routes(Router& router, Controller& c, const PackageOffer& packages) {
  const auto limit = std::make_shared<http::RateLimit>(kBurst, kInterval);
  router.post("/v1/join", Right::kPublic,
              [&c, limit](const Request& r) { return take_join(c, *limit, r); });
  router.post("/v1/join/leave", Right::kPublic,
              [&c, limit](const Request& r) { return take_leave(c, *limit, r); });
  router.get("/v1/join/install", Right::kPublic,
             [packages](const Request& r) { return install_script(packages, r); });
  router.get("/v1/join/package", Right::kPublic,
             [packages, limit](const Request& r) -> Result<Response> {
               if (auto ok = check_rate(*limit, r); !ok) return fail(ok.error());
               return package_file(packages, r);
             },
             {"system"});
  router.get(
      "/v1/join-tokens", Right::kReadJoinTokens,
      [&c](const Request& r) -> Result<Response> {
        Json tokens = Json::array();
        const auto now = c.core().state();
        for (const auto& [id, token] : now->join_tokens) tokens.push_back(shown_token(c, token));
        return paged_answer(r, {{"tokens", std::move(tokens)}}, "tokens", true, "id");
      },
      http::paged());
  router.post("/v1/join-tokens", Right::kManageJoinTokens,
              [&c, packages](const Request& r) { return create_join_token(c, packages, r); });
  router.del("/v1/join-tokens/{id}", Right::kManageJoinTokens,
             [&c](const Request& r) { return revoke_join_token(c, r); });
}

}  // namespace clusterctl::api
