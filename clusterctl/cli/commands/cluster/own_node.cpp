#include "cli/commands/cluster/own_node.h"

#include <format>

#include "base/host_name.h"
#include "base/names.h"
#include "cli/text.h"

namespace clusterctl::cli {

bool allows_rename(Session& session, const std::string& host_name, const std::string& node) {
  if (host_name.empty() || host_name == normal_host_name(node) || is_ip(node)) return true;
  if (session.terminal.can_ask()) {
    return session.terminal.confirm(
        std::format("This machine is called {}. Rename it to {} at its commission?",
                    clean(host_name), clean(node)));
  }
  session.note(std::format(
      "warning: this machine is called {}, and its commission will rename it to {}; the variable "
      "base_set_host_name=false prevents that",
      clean(host_name), clean(node)));
  return true;
}

Status check_vip_option(const std::string& vip, const std::string& own_addr) {
  const bool usable = is_ip(vip) && is_addr(vip) && !is_loopback(vip);
  if (vip.empty() || (usable && !same_addr(vip, own_addr))) return {};
  return fail(Code::kInvalid, "usage",
              std::format("--vip {} is {}", clean(vip),
                          usable ? "this machine's own address" : "no IP address for a machine"),
              "give a free address of the managers' network, such as 10.0.0.100");
}

Status set_first_vip(client::RestClient& rest, const std::string& vip) {
  if (vip.empty()) return {};
  const auto globals = rest.send({"GET", "/v1/globals", {}, std::nullopt, {}});
  if (!globals) return fail(globals.error());
  const std::string present = text(field(globals->json, "vars"), "service_vip");
  if (same_addr(present, vip)) return {};
  if (!present.empty()) {
    return fail(Code::kConflict, "configured", "the cluster has the virtual address " + present,
                "omit --vip, or change it with clusterctl global set service_vip=" + vip);
  }
  const Json body{{"vars", {{"service_vip", vip}}}};
  const auto done =
      rest.send({"PATCH", "/v1/globals", {}, std::optional<Json>(std::in_place, body), {}});
  if (!done) return fail(done.error());
  return {};
}

}  // namespace clusterctl::cli
