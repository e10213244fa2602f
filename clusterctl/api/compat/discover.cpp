// contiv's route that finds the machines at some addresses.
#include <format>

#include "api/compat/request.h"
#include "api/compat/routes.h"
#include "base/strings.h"
#include "controller/nodes/discoveries.h"
#include "controller/state/core.h"
#include "fleet/input_checks.h"

namespace clusterctl::api::compat {
namespace {

// A discovery is no job here, so contiv's client can learn of a failure only from the answer. That
// waits a little longer than a silent address takes. Only a few discoveries can run at a time.
constexpr std::chrono::seconds kDiscoveryPatience{7};

Status check_unknown_addrs(const fleet::Snapshot& fleet, const std::vector<std::string>& addrs) {
  if (addrs.empty())
    return fail(Code::kInvalid, "no_addrs", "at least one address must be given",
                R"({"addrs": ["ADDRESS"]})");
  std::vector<std::string> known;
  for (const std::string& addr : addrs) {
    if (!is_ip(addr))
      return fail(Code::kInvalid, "bad_addr",
                  std::format("failed to parse ip address {}", fleet::shown(addr)));
    const fleet::Node* node = fleet.by_addr(addr);
    if (node && node->status.presence != fleet::Presence::kDisappeared)
      known.push_back(node->name + ":" + addr);
  }
  if (known.empty()) return {};
  return fail(Code::kConflict, "known_addr",
              std::format("one or more nodes already exist with the specified management "
                          "addresses. Existing nodes: [{}]",
                          join(known, " ")));
}

Status check_all_found(const Json& discovery) {
  std::vector<std::string> failures;
  std::string hint;
  for (const Json& range : discovery.at("silent"))
    failures.push_back("no SSH server answers at " + plain_text(range));
  for (const Json& machine : discovery.at("machines")) {
    if (machine.at("finding") != "failed") continue;
    failures.push_back(plain_text(machine.at("addr")) + ": " + plain_text(machine.at("message")));
    hint = plain_text(machine.at("hint"));
  }
  if (failures.empty()) return {};
  return fail(Code::kConflict, "not_discovered",
              "discover failed: " + truncate_utf8(join(failures, "; "), 1000), hint);
}

Result<Response> discover_addrs(controller::Controller& c, const Request& request) {
  const auto body = read_body(request);
  if (!body) return fail(body.error());
  if (auto ok = check_unknown_addrs(*c.core().fleet(), body->addrs); !ok) return fail(ok.error());
  const auto started = c.discoveries().start({{"targets", body->addrs}}, caller_of(request));
  if (!started) return fail(started.error());
  const std::string id = plain_text(started->at("id"));
  const auto discovery = c.discoveries().get(id, kDiscoveryPatience);
  if (!discovery) return fail(discovery.error());
  if (auto ok = check_all_found(*discovery); !ok) return fail(ok.error());
  return done().with("Location", "/v1/discoveries/" + id);
}

}  // namespace

void add_discover_route(Router& router, controller::Controller& c) {
  router.post("/discover/nodes", Right::kDiscover,
              [&c](const Request& r) { return discover_addrs(c, r); });
}

}  // namespace clusterctl::api::compat
