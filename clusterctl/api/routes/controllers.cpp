#include "api/routes/controllers.h"

#include <format>

#include "api/auth.h"
#include "api/resources.h"
#include "http/body.h"

namespace clusterctl::api {
namespace {

constexpr int64_t kControllerTokenSeconds = 3600, kLongestControllerToken = 7 * 86400;

Result<Json> body_with(const Request& r, const std::vector<std::string>& keys) {
  auto body = r.body.empty() ? Result<Json>(Json::object()) : http::json_body(r, true);
  if (!body) return body;
  if (auto ok = check_keys(*body, keys, "the request"); !ok) return fail(ok.error());
  return body;
}

Result<Response> ordered(Controllers& c, const Status& done) {
  if (!done) return fail(done.error());
  return Response::json(c.view(), 202);
}

Result<Response> list_controllers(Controllers& c, const Request&) {
  return Response::json(c.view());
}

Result<Response> enable_group(Controllers& c, const Request& r) {
  const auto body = body_with(r, {"name", "address", "client_port", "peer_port"});
  if (!body) return fail(body.error());
  return ordered(c, c.enable(*body, caller_of(r)));
}

Result<Response> step_down(Controllers& c, const Request& r) {
  if (auto body = body_with(r, {}); !body) return fail(body.error());
  return ordered(c, c.step_down(caller_of(r)));
}

Result<Response> disable_group(Controllers& c, const Request& r) {
  const auto body = body_with(r, {"force"});
  const auto force = body ? get_bool(*body, "force") : fail(body.error());
  if (!force) return fail(force.error());
  return ordered(c, c.disable(*force, caller_of(r)));
}

Result<Response> make_controller_token(Controllers& c, const Request& r,
                                       const PackageOffer& packages) {
  const auto body = body_with(r, {"ttl_seconds"});
  const auto ttl =
      body ? get_int(*body, "ttl_seconds", kControllerTokenSeconds) : fail(body.error());
  if (!ttl) return fail(ttl.error());
  if (*ttl < 1 || *ttl > kLongestControllerToken) {
    return fail(Code::kInvalid, "out_of_range",
                std::format("a token for controllers lasts from 1 s to 7 days, not {} s", *ttl));
  }
  auto made = c.make_token(std::chrono::seconds(*ttl), caller_of(r));
  if (!made) return fail(made.error());
  if (const std::string pin = install_pin(packages); !pin.empty()) (*made)["install_pin"] = pin;
  return Response::json(*made, 201);
}

Result<Response> admit_controller(Controllers& c, const Request& r) {
  const std::string token = bearer_of(r).value_or("");
  if (auto ok = c.check_token(token); !ok) return fail(ok.error());
  const auto body =
      body_with(r, {"name", "address", "client_port", "peer_port", "version", "etcd_version"});
  auto answer = body ? c.admit(token, *body, trace_of(r)) : body;
  if (!answer) return fail(answer.error());
  return Response::json(*answer);
}

Result<Response> remove_controller(Controllers& c, const Request& r) {
  if (auto ok = http::no_body(r); !ok) return fail(ok.error());
  if (auto ok = c.remove(r.param("name"), caller_of(r)); !ok) return fail(ok.error());
  return Response::json(c.view());
}

Result<Response> list_offered(Controllers& c, const Request& r) {
  const auto all = r.query_bool("all");
  if (!all) return fail(all.error());
  return Response::json(c.offer(*all));
}

Result<Response> send_piece(Controllers& c, const Request& r) {
  const auto offset = r.query_int("offset", 0, 0, INT64_MAX);
  auto piece = offset ? c.piece(r.query_string("name"), *offset) : fail(offset.error());
  if (!piece) return fail(piece.error());
  Response out;
  out.content_type = "application/octet-stream";
  out.body = std::move(*piece);
  return out;
}

Result<Response> send_sealing_keys(Controllers& c, const Request&) {
  return Response::text(c.sealing_keys());
}

}  // namespace

void add_controller_routes(Router& router, Controllers* controllers, const PackageOffer& packages) {
  const auto add = [&](const char* method, const char* pattern, Right right,
                       const std::function<Result<Response>(Controllers&, const Request&)>& handle,
                       std::vector<std::string> query = {}) {
    router.add(
        method, pattern, right,
        [controllers, handle](const Request& r) -> Result<Response> {
          if (controllers) return handle(*controllers, r);
          return fail(Code::kNotFound, "no_route", "this server knows no controllers");
        },
        std::move(query));
  };
  add("GET", "/v1/controllers", Right::kRead, list_controllers);
  add("POST", "/v1/controllers/enable", Right::kManageControllers, enable_group);
  add("POST", "/v1/controllers/tokens", Right::kManageControllers,
      [packages](Controllers& c, const Request& r) {
        return make_controller_token(c, r, packages);
      });
  add("POST", "/v1/controllers/join", Right::kPublic, admit_controller);
  add("POST", "/v1/controllers/step-down", Right::kManageControllers, step_down);
  add("POST", "/v1/controllers/disable", Right::kManageControllers, disable_group);
  add("DELETE", "/v1/controllers/{name}", Right::kManageControllers, remove_controller);
  add("GET", "/v1/copies", Right::kCopyState, list_offered, {"all"});
  add("GET", "/v1/copies/file", Right::kCopyState, send_piece, {"name", "offset"});
  add("GET", "/v1/copies/sealing-keys", Right::kCopyState, send_sealing_keys);
}

}  // namespace clusterctl::api
