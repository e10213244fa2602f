#include "fleet/placement/host.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "fleet/identity/found.h"
#include "fleet/input_checks.h"
#include "fleet/name_index.h"
#include "fleet/placement/identity.h"

namespace clusterctl::fleet {
namespace {

constexpr const char* kVariable = "ucp_bootstrap_node_name";

}  // namespace

OwnHostMatch match_own_host(const OwnHost& own, const Node& node) {
  if (is_confirmed_controller_host(node)) return OwnHostMatch::kNothing;
  const std::string addr = canonical_addr(node.spec.addr);
  // These addresses always lead to this machine. The rest of 127.0.0.0/8 may be a forwarded port or
  // a guest, so the machine id decides there.
  if (own.addresses.count(addr) || addr == "0.0.0.0" || addr == "::") return OwnHostMatch::kAddress;
  if (!is_ip(addr) && is_loopback(addr)) return OwnHostMatch::kAddress;
  const bool same = !own.machine_id.empty() && node.status.hardware &&
                    lower(node.status.hardware->machine_id) == lower(own.machine_id);
  return same ? OwnHostMatch::kMachineId : OwnHostMatch::kNothing;
}

namespace {

bool is_machine_of(const OwnHost& host, Node node) {
  node.spec.labels.erase(kControllerHostLabel);
  return match_own_host(host, node) != OwnHostMatch::kNothing;
}

}  // namespace

// The label of the controller's machine outlives a failover, so two machine ids that differ
// overrule it.
bool runs_this_controller(const OwnHost& own, const Node& node) {
  if (!is_confirmed_controller_host(node))
    return match_own_host(own, node) != OwnHostMatch::kNothing;
  const bool comparable =
      !own.machine_id.empty() && node.status.hardware && !node.status.hardware->machine_id.empty();
  return !comparable || is_machine_of(own, node);
}

bool runs_a_standby(const Standbys& standbys, const Node& node) {
  return std::ranges::any_of(standbys.hosts,
                             [&](const OwnHost& host) { return is_machine_of(host, node); });
}

std::string own_host_hint(OwnHostMatch by, const std::string& name) {
  std::string meant = "correct the address, or confirm it with --controller-host";
  if (by != OwnHostMatch::kMachineId) return meant;
  return std::format(
      "{}. If it is another machine that was made from the same image, {}, and run `clusterctl "
      "node check {}`",
      meant, new_machine_id(name), name);
}

// A commission restarts Docker and changes firewall rules, so the operator must confirm it.
void check_own_host(const Placement& p, Findings& out) {
  if (p.own_host_allowed) return;
  for (const Candidate& c : p.candidates) {
    // A node in service was confirmed when it was commissioned.
    const OwnHostMatch by = match_own_host(p.snapshot->own_host, *c.node);
    if (c.node->status.applied || by == OwnHostMatch::kNothing) continue;
    out.refuse("own_host", c,
               std::format("{} ({}) {} the machine that this controller runs on", c.node->name,
                           c.node->spec.addr,
                           by == OwnHostMatch::kMachineId ? "has the machine id of" : "is"),
               own_host_hint(by, c.node->name), {"controller_host"});
  }
}

// Catches a misplaced or wrong variable now, since it would fail the run only late.
void check_first_manager(const Placement& p, Findings& out) {
  std::optional<NameIndex> index;
  for (const Candidate& c : p.candidates) {
    const auto env = c.vars.find("env");
    if (env != c.vars.end() && env->is_object() && env->contains(kVariable)) {
      out.refuse(
          "misplaced_variable", c,
          std::format("{}: {} is inside env, where it has no effect", c.node->name, kVariable),
          std::format("set {} at the top level, next to env", kVariable));
    }
    const auto value = c.vars.find(kVariable);
    if (value == c.vars.end() || value->is_null()) continue;
    const std::string name = plain_text(*value);
    if (name.empty()) continue;
    if (!index) index.emplace(*p.snapshot);
    const Node* node = index->by_name(name);
    if (!node) {
      std::string hint = "`clusterctl node ls` shows the names";
      if (const Node* other = p.snapshot->by_addr(name))
        hint = "that is the address of " + other->name + ": use the node's name";
      out.refuse("unknown_first_manager", c,
                 std::format("{}: {} names {}, and there is no such node", c.node->name, kVariable,
                             shown(name)),
                 hint);
    } else if (p.managers.empty() && c.role == Role::kManager) {
      bool comes = false;
      for (const Candidate& other : p.candidates)
        comes = comes || (other.node == node && other.role == Role::kManager);
      if (comes) continue;
      out.refuse(
          "first_manager_missing", c,
          std::format(
              "{} would found the cluster, but {} names {}, which is not a manager in this request",
              c.node->name, kVariable, name),
          std::format("name {} as well, or change {}", name, kVariable));
    }
  }
}

}  // namespace clusterctl::fleet
