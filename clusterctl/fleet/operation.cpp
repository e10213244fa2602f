#include "fleet/operation.h"

#include <algorithm>
#include <format>

#include "base/data_loss.h"
#include "base/strings.h"
#include "base/time.h"
#include "fleet/identity/recognize.h"
#include "fleet/input_checks.h"
#include "fleet/names.h"
#include "fleet/placement/vip.h"

namespace clusterctl::fleet {
namespace {

bool bump(Node& node, bool changed) {
  if (changed) ++node.resource_version;
  return changed;
}

// A patch with only the address (`node move`) confirms where the machine is. Among other fields,
// the address may just repeat what the client read earlier.
bool sets_only_addr(const Json& patch) {
  const auto spec = patch.find("spec");
  return spec != patch.end() && spec->is_object() && spec->size() == 1 && spec->contains("addr");
}

}  // namespace

Status check_unique(const Snapshot& snapshot, std::string_view name, const std::string& addr,
                    std::string_view except) {
  if (auto ok = check_own_addr(virtual_addrs(snapshot), addr); !ok) return ok;
  // Commands take ids and names: one text must not mean two nodes.
  if (const auto it = snapshot.nodes.find(std::string(name));
      it != snapshot.nodes.end() && it->first != except) {
    return fail(Code::kConflict, "name_taken",
                std::format("{} is the id of node {}", name, it->second.name),
                "choose another name");
  }
  for (const auto& [id, other] : snapshot.nodes) {
    if (id == except) continue;
    if (same_name(other.name, name)) {
      return fail(
          Code::kConflict, "name_taken",
          other.name == name
              ? std::format("a node named {} exists ({})", name, id)
              : std::format("{} is another spelling of node {} ({})", name, other.name, id),
          std::format("choose another name; `clusterctl node get {}` shows that node", other.name));
    }
  }
  if (const Node* other = snapshot.by_addr(addr, except)) {
    return fail(Code::kConflict, "addr_taken",
                std::format("{} is the address of node {}", addr, other->name),
                std::format("choose another address; if {0} has moved, run `clusterctl node move "
                            "{0} ADDRESS` first",
                            other->name));
  }
  return {};
}

Result<Node> add_node(const Snapshot& snapshot, const NewNode& request, std::string id, Time now) {
  if (auto fine = check_unique(snapshot, request.name, request.spec.addr); !fine)
    return fail(fine.error());
  Node node;
  node.id = std::move(id);
  node.name = request.name;
  node.created = now;
  node.spec = request.spec;
  return node;
}

Acceptance acceptance_by_policy(const Cluster& cluster) {
  return cluster.accept_policy == "manual" ? Acceptance::kPending : Acceptance::kAccepted;
}

Status check_removable(const Node& node) {
  if (!is_commissioned(node)) return {};
  return fail(
      Code::kConflict, "commissioned",
      std::format("{} is {} and cannot be removed", node.name, word(node.status.lifecycle)),
      with_decommission_loss(std::format("`clusterctl node release {0}` leaves it running in the "
                                         "swarm; or run `clusterctl node decommission {0}` first",
                                         node.name)));
}

bool set_spec(Node& node, NodeSpec spec) {
  if (node.spec == spec) return false;
  if (node.spec.ssh.host_key != spec.ssh.host_key)
    clear_condition(node.status, condition::kHostKeyChanged);
  node.spec = std::move(spec);
  ++node.generation;
  return bump(node, true);
}

Result<bool> patch_node(const Snapshot& snapshot, Node& node, const Json& body, Time now) {
  auto patch = apply_spec_patch(node, body);
  if (!patch) return fail(patch.error());
  if (auto fine = check_patch(node, *patch); !fine) return fail(fine.error());
  if (patch->spec.addr != node.spec.addr) {
    if (auto fine = check_unique(snapshot, node.name, patch->spec.addr, node.id); !fine)
      return fail(fine.error());
  }
  const std::string addr = node.spec.addr;
  bool changed = set_spec(node, std::move(patch->spec));
  if (canonical_addr(addr) != canonical_addr(node.spec.addr)) {
    note_move(node, addr, now);
  } else if (node.status.elsewhere && sets_only_addr(body)) {
    node.status.elsewhere.reset();
    changed = bump(node, true);
  }
  return changed;
}

Status apply_event(Node& node, Event event) {
  const auto to = next(node, event);
  if (!to) return fail(to.error());
  if (*to == node.status.lifecycle) return {};
  node.status.previous = node.status.lifecycle;
  node.status.lifecycle = *to;
  bump(node, true);
  return {};
}

bool set_applied(Node& node, Applied applied) {
  bool changed = node.status.applied != applied;
  // Drop the reports of services that the node no longer runs, as after a demotion.
  changed |= std::erase_if(node.status.services, [&](const auto& entry) {
               const auto& services = applied.services;
               return !std::ranges::contains(services, entry.first);
             }) > 0;
  changed |= std::erase_if(node.status.warnings, [&](const Warning& w) {
               return !contains(applied.services, w.service);
             }) > 0;
  node.status.applied = std::move(applied);
  for (std::string_view type : conditions_cleared_by(Milestone::kApplied)) {
    changed |= clear_condition(node.status, type);
  }
  node.status.successor.clear();
  return bump(node, changed);
}

bool set_interpreter(Node& node, const std::string& path) {
  if (node.status.interpreter == path) return false;
  node.status.interpreter = path;
  return true;
}

bool set_successor(Node& node, const std::string& id) {
  if (node.status.successor == id) return false;
  node.status.successor = id;
  return bump(node, true);
}

bool set_applied_availability(Node& node, Availability availability) {
  if (!node.status.applied || node.status.applied->availability == availability) return false;
  node.status.applied->availability = availability;
  return bump(node, true);
}

bool set_maintenance(Node& node, std::optional<Maintenance> maintenance) {
  if (node.status.maintenance == maintenance) return false;
  node.status.maintenance = std::move(maintenance);
  return bump(node, true);
}

bool clear_applied(Node& node) {
  const bool changed = node.status.applied.has_value() || !node.status.services.empty();
  node.status.applied.reset();
  node.status.labels.reset();
  node.status.services.clear();
  return bump(node, changed);
}

std::string installed_package(const Node& node, const std::string& service) {
  for (const auto& [name, status] : node.status.services) {
    if (const auto it = status.installed.find(service); it != status.installed.end())
      return it->second;
  }
  return "";
}

bool record_service(Node& node, const std::string& service, ServiceStatus status) {
  const auto it = node.status.services.find(service);
  if (it == node.status.services.end()) {
    node.status.services.emplace(service, std::move(status));
    return bump(node, true);
  }
  ServiceStatus& old = it->second;
  if (status.member_id.empty() && !status.healthy) status.member_id = old.member_id;
  if (!status.offered) {
    status.offered = old.offered;
    status.installed = old.installed;
  }
  const Time observed = status.observed;
  status.observed = old.observed;
  const bool changed = !(old == status);
  status.observed = observed;
  old = std::move(status);
  return bump(node, changed);
}

bool forget_service(Node& node, const std::string& service) {
  return bump(node, node.status.services.erase(service) > 0);
}

bool record_hardware(Node& node, Hardware hardware) {
  if (node.status.hardware == hardware) return false;
  node.status.hardware = std::move(hardware);
  return true;
}

bool set_presence(Node& node, Presence presence, Time now) {
  const bool changed = node.status.presence != presence;
  const bool serves = node.status.applied && (node.status.lifecycle == Lifecycle::kAllocated ||
                                              node.status.lifecycle == Lifecycle::kMaintenance);
  const bool back =
      presence == Presence::kDiscovered && node.status.presence == Presence::kDisappeared;
  if (serves && back && !has_condition(node.status, condition::kNeedsVerification)) {
    const auto seen = node.status.last_seen;
    set_condition(node, condition::kNeedsVerification,
                  seen ? std::format("it was away; last seen before that {}", format_time(*seen))
                       : "it was away",
                  "", now);
  }
  node.status.presence = presence;
  if (presence == Presence::kDiscovered) node.status.last_seen = now;
  return changed;
}

bool set_condition(Node& node, std::string_view type, std::string_view reason, std::string_view job,
                   Time now, std::string_view code) {
  return bump(node, set_condition(node.status, type, reason, job, now, code));
}

bool clear_condition(Node& node, std::string_view type) {
  return bump(node, clear_condition(node.status, type));
}

bool add_fence(Node& node, const std::string& run) {
  constexpr size_t kMaxFences = 16;
  std::vector<std::string>& runs = node.status.fence_runs;
  const auto at = std::lower_bound(runs.begin(), runs.end(), run);
  if (at != runs.end() && *at == run) return false;
  runs.insert(at, run);
  if (runs.size() > kMaxFences) runs.erase(runs.begin());
  return bump(node, true);
}

bool clear_fences(Node& node, const std::vector<std::string>& runs) {
  const size_t gone = std::erase_if(node.status.fence_runs, [&](const std::string& run) {
    return std::ranges::contains(runs, run);
  });
  return bump(node, gone > 0);
}

}  // namespace clusterctl::fleet
