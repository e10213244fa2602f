#include "fleet/placement/ranges.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "base/versions.h"
#include "fleet/input_checks.h"
#include "fleet/placement/subnet.h"
#include "fleet/vars.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

constexpr const char* kRangeCode = "ucp_address_range";

struct RangeKind {
  std::string_view name, variable, option, fallback;
};
constexpr RangeKind kPodRange{"pod", "ucp_pod_cidr", "--pod-cidr", "192.168.0.0/16"};
constexpr RangeKind kServiceRange{"service", "ucp_service_cidr", "--service-cluster-ip-range",
                                  "10.96.0.0/16"};

// Returns the range that the installation gets. An option of the vendor's tool wins.
std::string range_text(const Json& vars, const RangeKind& kind) {
  std::string out = var_text(vars, kind.variable);
  const auto words = var_list(vars, "ucp_install_options");
  const std::string with_value = std::format("{}=", kind.option);
  for (size_t i = 0; i < words.size(); ++i) {
    if (words[i].starts_with(with_value)) out = words[i].substr(with_value.size());
    if (words[i] == kind.option && i + 1 < words.size()) out = words[i + 1];
  }
  return out.empty() ? std::string(kind.fallback) : out;
}

bool has_kubernetes(const Candidate& c) {
  const auto words = var_list(c.vars, "ucp_install_options");
  return contains(c.services, "ucp") && !is_older(var_text(c.vars, "ucp_version"), "3.0") &&
         !contains(words, "--swarm-only") && !contains(words, "--swarm-only=true");
}

// Returns the first network or address of the cluster that the range would hide, or "".
std::string hidden_by(const Subnet& range, const Node& node, const Json& vars) {
  if (range.contains(node.spec.addr))
    return std::format("the address {} of {}", node.spec.addr, node.name);
  const std::string vip = var_text(vars, "service_vip"), subnet = var_text(vars, "control_subnet");
  if (range.contains(vip)) return "service_vip " + vip;
  const auto control = Subnet::parse(subnet);
  return control && control->overlaps(range) ? "control_subnet " + subnet : "";
}

// The vendor's own service range lies in swarm's default pool, so only pods have to keep out of it.
std::string pool_overlapping(const Subnet& pods, const Json& vars) {
  const auto pools = var_list(vars, "swarm_address_pools");
  if (pools.empty() && Subnet::parse("10.0.0.0/8")->overlaps(pods))
    return "swarm's default address pool 10.0.0.0/8";
  for (const std::string& pool : pools) {
    const auto network = Subnet::parse(pool);
    if (network && network->overlaps(pods)) return "swarm's address pool " + pool;
  }
  return "";
}

void check_range(const Placement& p, const Candidate& c, const RangeKind& kind, Findings& out) {
  const std::string text = range_text(c.vars, kind);
  const auto range = Subnet::parse(text);
  const std::string hint =
      std::format("set {} to a network that nothing else uses, such as {}", kind.variable,
                  &kind == &kPodRange ? "100.64.0.0/16" : "100.65.0.0/16");
  if (!range) {
    out.refuse(
        kRangeCode, c,
        std::format("{}: UCP's {} range {} is not a network", c.node->name, kind.name, shown(text)),
        hint);
    return;
  }
  const bool installed = std::ranges::any_of(
      p.existing, [](const ExistingNode& e) { return e.node->status.services.contains("ucp"); });
  std::string other = hidden_by(*range, *c.node, c.vars);
  if (other.empty() && !installed && &kind == &kPodRange) other = pool_overlapping(*range, c.vars);
  if (other.empty() && !installed && &kind == &kServiceRange) {
    const auto pods = Subnet::parse(range_text(c.vars, kPodRange));
    if (pods && pods->overlaps(*range)) other = "its pod range";
  }
  if (other.empty() || contains(var_list(c.vars, "ucp_accept_risks"), kRangeCode)) return;
  const std::string message =
      std::format("{}: UCP's {} range {} overlaps {}", c.node->name, kind.name, text, other);
  // A cluster that already lives with the overlap must be able to replace its nodes.
  const bool tolerated =
      is_commissioned(*c.node) || std::ranges::any_of(p.existing, [&](const ExistingNode& e) {
        return !hidden_by(*range, *e.node, e.vars).empty();
      });
  const std::string remedy =
      installed ? "the range is fixed at UCP's installation, so move the node to another network"
                : hint;
  if (tolerated) {
    out.warn(kRangeCode, c.node->name, message, remedy);
  } else {
    out.refuse(kRangeCode, c, message, remedy);
  }
}

}  // namespace

void check_address_ranges(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    if (!has_kubernetes(c)) continue;
    check_range(p, c, kPodRange, out);
    check_range(p, c, kServiceRange, out);
  }
}

}  // namespace clusterctl::fleet
