#include "fleet/placement_host.h"

#include <fmt/format.h>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/placement_identity.h"

namespace clusterctl::fleet {
namespace {

constexpr const char* kVariable = "ucp_bootstrap_node_name";

}  // namespace

OwnBy own_host_by(const OwnHost& own, const Node& node) {
  const std::string addr = canonical_addr(node.spec.addr);
  // What leads to this machine on any host; the rest of 127.0.0.0/8 may be a forwarded port or a
  // machine inside this one, and shows itself by its machine id.
  if (own.addresses.count(addr) || addr == "0.0.0.0" || addr == "::") return OwnBy::kAddress;
  if (!is_ip(addr) && is_loopback(addr)) return OwnBy::kAddress;
  const bool same = !own.machine_id.empty() && node.status.hardware &&
                    lower(node.status.hardware->machine_id) == lower(own.machine_id);
  return same ? OwnBy::kMachineId : OwnBy::kNothing;
}

std::string own_host_hint(OwnBy by, const std::string& name) {
  const std::string meant = "correct the address, or say that it is meant: --controller-host";
  if (by != OwnBy::kMachineId) return meant;
  return fmt::format(
      "{}; if it is another machine, made from the same image: {}, and "
      "`clusterctl node check {}`",
      meant, new_machine_id(name), name);
}

// Docker is restarted there and firewall rules change: whoever wants that says so.
void check_own_host(const Placement& p, Findings& out) {
  if (p.own_host_meant) return;
  for (const Candidate& c : p.candidates) {
    // One that is in service was meant when it was commissioned.
    const OwnBy by = own_host_by(p.snapshot->own_host, *c.node);
    if (c.node->status.applied || by == OwnBy::kNothing) continue;
    out.refuse(
        "own_host", c,
        fmt::format("{} ({}) {} the machine that this controller runs on", c.node->name,
                    c.node->spec.addr, by == OwnBy::kMachineId ? "has the machine id of" : "is"),
        own_host_hint(by, c.node->name));
  }
}

// A variable that Ansible would look for at the top and find nowhere fails the run late.
void check_first_manager(const Placement& p, Findings& out) {
  for (const Candidate& c : p.candidates) {
    const auto env = c.vars.find("env");
    if (env != c.vars.end() && env->is_object() && env->contains(kVariable)) {
      out.refuse("misplaced_variable", c,
                 fmt::format("{}: {} stands inside env, where nothing looks for it", c.node->name,
                             kVariable),
                 fmt::format("set {} itself, beside env", kVariable));
    }
    const auto value = c.vars.find(kVariable);
    if (value == c.vars.end() || value->is_null()) continue;
    const std::string name = plain_text(*value);
    if (name.empty()) continue;
    const Node* node = p.snapshot->by_name(name);
    if (!node) {
      std::string hint = "`clusterctl node ls` shows the names";
      if (const Node* other = p.snapshot->by_addr(name))
        hint = "that is the address of " + other->name + ": a node is named by its name";
      out.refuse("unknown_first_manager", c,
                 fmt::format("{}: {} names {}, and there is no such node", c.node->name, kVariable,
                             shown(name)),
                 hint);
    } else if (p.managers.empty() && c.role == Role::kManager) {
      bool comes = false;
      for (const Candidate& other : p.candidates)
        comes = comes || (other.node == node && other.role == Role::kManager);
      if (comes) continue;
      out.refuse("first_manager_missing", c,
                 fmt::format("{} would begin the cluster, and {} names {}, which is no manager of "
                             "this request",
                             c.node->name, kVariable, name),
                 fmt::format("name {} as well, or change {}", name, kVariable));
    }
  }
}

}  // namespace clusterctl::fleet
