#include "api/routes/node_actions.h"

#include <format>

#include "api/fields.h"
#include "api/resources.h"
#include "base/strings.h"
#include "controller/nodes/nodes.h"
#include "controller/state/core.h"
#include "fleet/problems.h"
#include "http/body.h"
#include "http/paging.h"

namespace clusterctl::api {
namespace {

using controller::Controller;

constexpr size_t kMaxReason = 500;

// Reads the caller's reason, which must be one line.
Result<std::string> read_reason(const Json& body) {
  const auto reason = get_string(body, "reason");
  if (!reason) return fail(reason.error());
  if (reason->size() <= kMaxReason && one_line(*reason) == *reason) return *reason;
  return fail(Code::kInvalid, "bad_reason", "\"reason\" is invalid",
              std::format("at most {} bytes on one line", kMaxReason));
}

// Converts a body with the given spec fields and a reason into a patch.
Result<Response> patch(Controller& c, const Request& r, const std::vector<std::string>& fields,
                       std::string_view what, Json spec) {
  auto body = http::json_body(r, true);
  if (!body) return fail(body.error());
  std::vector<std::string> keys = fields;
  keys.emplace_back("reason");
  if (auto ok = check_keys(*body, keys, what); !ok) return fail(ok.error());
  const auto versions = http::if_match(r);
  if (!versions) return fail(versions.error());
  auto reason = read_reason(*body);
  if (!reason) return fail(reason.error());
  for (const std::string& field : fields) {
    if (!body->contains(field)) continue;
    if (field == "host_key") {
      spec["ssh"][field] = (*body)[field];
    } else {
      spec[field] = (*body)[field];
    }
  }
  auto node = c.nodes().patch(r.param("n"), {{"spec", std::move(spec)}}, *versions,
                              caller_of(r, std::move(*reason)));
  if (!node) return fail(node.error());
  return node_answer(*node, c);
}

Result<Response> history(const Controller& c, const Request& r) {
  const auto page = http::read_page(r, controller::kHistoryKept, controller::kHistoryKept);
  if (!page) return fail(page.error());
  const auto after = http::number_cursor(*page);
  if (!after) return fail(after.error());
  const auto now = c.core().state();
  const auto node = now->fleet->find(r.param("n"));
  if (!node) return fail(node.error());
  Json out{{"node", (*node)->name}, {"history", Json::array()}};
  const auto it = now->history.find((*node)->id);
  if (it == now->history.end()) return list_answer(r, std::move(out), "history");
  uint64_t last = 0;
  for (auto e = it->second.rbegin(); e != it->second.rend(); ++e) {
    if (*after != 0 && e->number >= *after) continue;
    if (out["history"].size() == page->limit) {
      out["next"] = std::to_string(last);
      break;
    }
    out["history"].push_back(controller::to_json(*e));
    last = e->number;
  }
  return list_answer(r, std::move(out), "history");
}

}  // namespace

void add_node_action_routes(Router& router, Controller& c) {
  router.post("/v1/nodes/{n}/accept", Right::kAcceptNodes, [&c](const Request& r) {
    return patch(c, r, {"labels", "host_group", "capabilities", "host_key"}, "an accept request",
                 {{"acceptance", "accepted"}});
  });
  router.post("/v1/nodes/{n}/reject", Right::kAcceptNodes, [&c](const Request& r) {
    return patch(c, r, {}, "a reject request", {{"acceptance", "rejected"}});
  });
  router.post("/v1/nodes/{n}/forget-hostkey", Right::kAcceptNodes, [&c](const Request& r) {
    return patch(c, r, {}, "a forget-hostkey request", {{"ssh", {{"host_key", ""}}}});
  });
  router.post("/v1/nodes/{n}/confirm-hardware", Right::kIdentifyNodes,
              [&c](const Request& r) -> Result<Response> {
                if (auto ok = http::no_body(r); !ok) return fail(ok.error());
                const auto versions = http::if_match(r);
                if (!versions) return fail(versions.error());
                const auto dry_run = r.query_bool("dry_run");
                if (!dry_run) return fail(dry_run.error());
                const auto node =
                    c.nodes().confirm_hardware(r.param("n"), *versions, caller_of(r), *dry_run);
                if (!node) return fail(node.error());
                return node_answer(*node, c);
              },
              {"dry_run"});
  router.post("/v1/nodes/{n}/rename", Right::kIdentifyNodes,
              [&c](const Request& r) -> Result<Response> {
                auto body = http::json_body(r);
                if (!body) return fail(body.error());
                const auto versions = http::if_match(r);
                if (!versions) return fail(versions.error());
                const auto dry_run = r.query_bool("dry_run");
                if (!dry_run) return fail(dry_run.error());
                const auto node =
                    c.nodes().rename(r.param("n"), *body, *versions, caller_of(r), *dry_run);
                if (!node) return fail(node.error());
                return node_answer(*node, c);
              },
              {"dry_run"});
  router.get(
      "/v1/nodes/{n}/history", Right::kRead, [&c](const Request& r) { return history(c, r); },
      http::paged());
}

}  // namespace clusterctl::api
