#include "fleet/placement/vip.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/placement/subnet.h"
#include "fleet/service_causes.h"
#include "fleet/vars.h"

namespace clusterctl::fleet {
namespace {

bool is_set(const Json& vars, std::string_view name) {
  const auto it = vars.find(name);
  return it != vars.end() && !it->is_null() && *it != Json("") && *it != false;
}

// The address of a load balancer may lie anywhere, and may be that of a node which runs it.
bool is_external(const Json& vars) {
  return var_text(vars, "vip_provider") == "external";
}

const std::string kSet = "`clusterctl global set service_vip=ADDRESS`";
const std::string kSetFree = "choose a free address: " + kSet;

std::string taken(const std::string& vip, const Node& owner) {
  return std::format("service_vip {} is the address of node {}", vip, owner.name);
}

void refuse_taken(const Candidate& c, const std::string& vip, const Node& owner, Findings& out) {
  out.refuse("vip_taken", c, c.node->name + ": " + taken(vip, owner), kSetFree);
}

// An adoption may have found several managers without an address, and it does not demand one. The
// workers still show that after a restore has replaced all managers.
bool runs_without_address(const Placement& p, const Candidate& c) {
  if (var_text(c.vars, "vip_provider") == "none" || c.node->status.adopted) return true;
  for (const auto& [id, node] : p.snapshot->nodes) {
    if (node.status.adopted) return true;
  }
  return false;
}

// Checks that the address is an IP address inside the control subnet that no node uses.
void check_address(const Placement& p, const Candidate& c, const std::string& vip, Findings& out) {
  if (!is_ip(vip)) {
    return out.refuse(
        "bad_vip", c,
        std::format("{}: service_vip {} is not an IP address", c.node->name, shown(vip)), kSet);
  }
  if (is_external(c.vars)) return;
  if (const Node* owner = p.snapshot->by_addr(vip)) refuse_taken(c, vip, *owner, out);
  if (!is_set(c.vars, "control_subnet")) return;
  const std::string cidr = var_text(c.vars, "control_subnet");
  const auto subnet = Subnet::parse(cidr);
  if (!subnet) {
    out.refuse("bad_subnet", c,
               std::format("{}: control_subnet {} is not a network", c.node->name, shown(cidr)),
               "e.g. \"10.0.0.0/24\"");
  } else if (!subnet->contains(vip)) {
    out.refuse(
        "vip_outside", c,
        std::format("{}: service_vip {} is outside control_subnet {}", c.node->name, vip, cidr),
        "choose an address inside it: " + kSet);
  } else if (subnet->is_edge(vip)) {
    out.refuse("vip_outside", c,
               std::format("{}: service_vip {} is the network or broadcast address of {}",
                           c.node->name, vip, cidr),
               "choose a host address inside it: " + kSet);
  }
}

// Checks that the existing managers have the same address and are able to hold it.
void check_existing_managers(const Placement& p, const Candidate& c, Findings& out) {
  const std::string vip = var_text(c.vars, "service_vip");
  for (const ExistingNode& s : p.existing) {
    if (!std::ranges::contains(p.managers, s.node)) continue;
    if (var_text(s.vars, "service_vip") != vip) {
      out.refuse(
          "vip_differs", c,
          std::format("{} and {} have different values of service_vip", s.node->name, c.node->name),
          "set it globally: " + kSet);
    }
    for (const std::string& service : c.services) {
      const auto& there = s.node->status.applied->services;
      const bool missing = !std::ranges::contains(there, service);
      if (vip.empty() || !missing || !p.vip_services.count(service)) continue;
      out.warn("vip_not_carried", s.node->name,
               std::format(
                   "{} cannot hold the virtual address {} yet, because {} is not installed there",
                   s.node->name, vip, service),
               std::format("`clusterctl node update {}`", s.node->name));
    }
  }
}

}  // namespace

std::vector<std::string_view> vip_codes() {
  return {"vip_required", "bad_vip",     "vip_taken",      "bad_subnet",
          "vip_outside",  "vip_differs", "vip_not_carried"};
}

void check_vip(const Placement& p, Findings& out) {
  size_t managers = p.managers.size();
  for (const Candidate& c : p.candidates) managers += c.role == Role::kManager ? 1 : 0;
  const Candidate* first = nullptr;
  for (const Candidate& c : p.candidates) {
    if (c.role != Role::kManager) {
      const std::string vip = var_text(c.vars, "service_vip");
      if (!vip.empty() && !is_external(c.vars) &&
          canonical_addr(c.node->spec.addr) == canonical_addr(vip))
        refuse_taken(c, vip, *c.node, out);
      continue;
    }
    if (is_set(c.vars, "service_vip")) {
      check_address(p, c, var_text(c.vars, "service_vip"), out);
    } else if (managers > 1 && !is_external(c.vars) && !runs_without_address(p, c)) {
      out.refuse("vip_required", c,
                 std::format("{}: {} managers need a shared address, but service_vip is not set",
                             c.node->name, managers),
                 kSet +
                     ", or `clusterctl global set vip_provider=external` if they are behind a load "
                     "balancer");
    }
    if (!first) check_existing_managers(p, c, out);
    if (!first) first = &c;
    if (var_text(c.vars, "service_vip") != var_text(first->vars, "service_vip")) {
      out.refuse("vip_differs", c,
                 std::format("{} and {} have different values of service_vip", first->node->name,
                             c.node->name),
                 "set it globally: " + kSet);
    }
  }
}

std::set<std::string> virtual_addrs(const Snapshot& fleet) {
  std::set<std::string> out;
  const bool external = is_external(fleet.globals);
  const auto add = [&](const Json& vars) {
    if (is_set(vars, "service_vip") && !external)
      out.insert(canonical_addr(var_text(vars, "service_vip")));
  };
  add(fleet.globals);
  for (const auto& [id, node] : fleet.nodes) add(node.spec.vars);
  return out;
}

Status check_new_vip(const Snapshot& fleet, const Json& vars) {
  if (!is_set(vars, "service_vip") ||
      is_external(vars.contains("vip_provider") ? vars : fleet.globals))
    return {};
  const std::string vip = var_text(vars, "service_vip");
  const Node* owner = fleet.by_addr(vip);
  if (owner) return fail(Code::kConflict, "vip_taken", taken(vip, *owner), kSetFree);
  return {};
}

std::vector<const Node*> vip_holders(const Snapshot& fleet, const std::string& service) {
  std::vector<const Node*> out, sharing;
  Time newest{};
  for (const auto& [id, node] : fleet.nodes) {
    const auto report = node.status.services.find(service);
    if (report == node.status.services.end() || report->second.role != "holder" ||
        node.status.presence == Presence::kDisappeared)
      continue;
    if (report->second.cause == cause::kAddressShared) sharing.push_back(&node);
    if (report->second.observed < newest) continue;
    if (report->second.observed > newest) out.clear();
    newest = report->second.observed;
    out.push_back(&node);
  }
  if (sharing.size() > 1) out = std::move(sharing);
  std::ranges::sort(out, {}, &Node::name);
  return out;
}

Status check_own_addr(const std::set<std::string>& virtual_addrs, const std::string& addr) {
  if (!virtual_addrs.count(canonical_addr(addr))) return {};
  return fail(Code::kConflict, "addr_taken",
              std::format("{} is the virtual address of the cluster (service_vip)", addr),
              "it moves between managers: give the machine's own address");
}

}  // namespace clusterctl::fleet
