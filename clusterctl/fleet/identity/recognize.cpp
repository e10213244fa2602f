#include "fleet/identity/recognize.h"

#include <algorithm>
#include <array>
#include <format>
#include <optional>

#include "base/data_loss.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/identity/shared_evidence.h"
#include "fleet/input_checks.h"
#include "fleet/operation.h"
#include "fleet/quorum.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

std::string verify_hint(const Node& node) {
  return std::format("`clusterctl node verify {}` says whether it still works", node.name);
}

// Describes the values that differ, as in "serial A → B".
std::string difference(const Identity& known, const Identity& seen) {
  std::vector<std::string> out;
  const auto add = [&](std::string_view what, const std::string& a, const std::string& b) {
    if (!a.empty() && !b.empty() && lower(a) != lower(b))
      out.push_back(std::format("{} {} → {}", what, shown(a), shown(b)));
  };
  add("serial", known.serial, seen.serial);
  add("UUID", known.uuid, seen.uuid);
  if (out.empty()) add("MAC addresses", join(known.macs, " "), join(seen.macs, " "));
  return out.empty() ? "other network cards" : join(out, ", ");
}

// Returns the node's accepted identity, and the observed one if it differs.
std::vector<Identity> identities(const Node& node) {
  std::vector<Identity> out{known_identity(node)};
  if (node.status.hardware) {
    Identity seen = identity_of(*node.status.hardware, node.spec.ssh.host_key);
    if (seen != out[0]) out.push_back(std::move(seen));
  }
  return out;
}

std::vector<const Node*> twins(const Snapshot& fleet, const Node& node) {
  std::vector<const Node*> out;
  for (const Identity& mine : identities(node)) {
    for (const Node* other : matching_nodes(fleet, {node.name, node.spec.addr, mine}, node.id)) {
      if (!std::ranges::contains(out, other)) out.push_back(other);
    }
  }
  return out;
}

// Another machine sits at this address.
bool stranger_there(const Node& node) {
  return node.status.elsewhere && same_addr(node.status.elsewhere->addr, node.spec.addr);
}

std::string conflict_reason(const Node& node, const std::vector<const Node*>& twins) {
  if (!twins.empty()) {
    std::vector<std::string> others;
    for (const Node* t : twins) others.push_back(std::format("{} ({})", t->name, t->spec.addr));
    return std::format("{} ({}) and {} have the same identity: nothing is changed on any of them",
                       node.name, node.spec.addr, join(others, ", "));
  }
  const Elsewhere& e = *node.status.elsewhere;
  if (stranger_there(node))
    return std::format("another machine, {}, reports its address {}", shown(e.name), e.addr);
  return std::format(
      "its identity was reported at {}, and its address {} {}: `clusterctl node move {} "
      "ADDRESS` says which is right",
      e.addr, node.spec.addr,
      node.status.presence == Presence::kDisappeared ? "is silent" : "answers as well", node.name);
}

}  // namespace

bool merge_identity(Node& node, const Identity& seen) {
  if (has_condition(node.status, condition::kHardwareReplaced)) return false;  // not confirmed yet
  Identity known = node.status.identity.value_or(Identity{});
  // Placeholders are ignored, so a machine whose firmware lost its serial keeps the accepted one.
  if (!usable_serial(seen.serial).empty()) known.serial = seen.serial;
  if (!usable_uuid(seen.uuid).empty()) known.uuid = seen.uuid;
  if (!seen.host_key.empty()) known.host_key = seen.host_key;
  const auto usable = [](const std::string& mac) { return !usable_mac(mac).empty(); };
  if (std::any_of(seen.macs.begin(), seen.macs.end(), usable)) known.macs = seen.macs;
  if (!has_evidence(known) || node.status.identity == known) return false;
  node.status.identity = std::move(known);
  return true;
}

bool serial_is_shared(const Snapshot& fleet, const Identity& a, const Identity& b) {
  return shared_serial(fleet, a.serial) || shared_serial(fleet, b.serial);
}

bool apply_comparison(Node& node, const LikenessRow& row, const Identity& seen,
                      const std::string& job, Time now) {
  switch (row.likeness) {
    case Likeness::kReplaced:
    case Likeness::kDifferent:
      return set_condition(
          node, condition::kHardwareReplaced,
          std::format("{}: {}; `clusterctl node confirm-hardware {}` if that is right", row.meaning,
                      difference(known_identity(node), seen), node.name),
          job, now);
    case Likeness::kReinstalled:
      if (is_commissioned(node)) {
        set_condition(node, condition::kNeedsVerification,
                      std::format("{}: was it installed anew? {}", row.meaning, verify_hint(node)),
                      job, now);
      }
      [[fallthrough]];
    case Likeness::kSame:
    case Likeness::kUnknown:
      break;
  }
  // A report that omits the value that differed does not clear the condition.
  const bool cleared = confirms(node.status.identity.value_or(Identity{}), seen) &&
                       clear_condition(node, condition::kHardwareReplaced);
  return merge_identity(node, seen) || cleared;
}

void recognize_facts(Snapshot& fleet, const std::string& id, const std::string& job, Time now,
                     std::set<std::string>& changed, const SharedEvidence* evidence) {
  Node& node = fleet.nodes.edit(id);
  if (!node.status.hardware) return;
  const Identity seen = identity_of(*node.status.hardware, node.spec.ssh.host_key);
  // Use only the accepted identity: known_identity could return the facts just recorded.
  const Identity known = node.status.identity.value_or(Identity{});
  const bool may_be =
      !evidence || evidence->of_serial(known.serial) || evidence->of_serial(seen.serial);
  const bool shared = may_be && serial_is_shared(fleet, known, seen);
  const LikenessRow& row = compare(known, seen, shared);
  if (apply_comparison(node, row, seen, job, now)) changed.insert(id);
  if (clear_address_claim(node, row.likeness)) changed.insert(id);
}

bool clear_address_claim(Node& node, Likeness likeness) {
  const bool its_own = likeness == Likeness::kSame || likeness == Likeness::kReinstalled ||
                       !has_evidence(known_identity(node));
  if (!its_own || !stranger_there(node)) return false;
  node.status.elsewhere.reset();
  return true;
}

bool may_affect_conflicts(const Node& before, const Node& after) {
  return after.status.elsewhere || has_condition(after.status, condition::kIdentityConflict) ||
         before.name != after.name || before.spec.addr != after.spec.addr ||
         identities(before) != identities(after);
}

bool repeats_identity(const Node& before, const Node& after) {
  if (!after.status.hardware || !before.status.hardware || may_affect_conflicts(before, after) ||
      has_condition(after.status, condition::kHardwareReplaced))
    return false;
  Node accepted;
  accepted.status.identity = after.status.identity;
  return !merge_identity(accepted, identity_of(*after.status.hardware, after.spec.ssh.host_key));
}

void settle_conflicts(Snapshot& fleet, const std::set<std::string>& ids, Time now,
                      std::set<std::string>& changed) {
  constexpr size_t kMany = 10;  // beyond this, the index is faster than scanning the fleet
  std::optional<SharedEvidence> evidence;
  if (ids.size() > kMany) evidence.emplace(fleet);
  std::map<std::string, std::vector<const Node*>> searched;
  const auto twins_of = [&](const Node& node) {
    const auto [entry, fresh] = searched.try_emplace(node.id);
    if (fresh && (!evidence || evidence->of_node(node.id))) entry->second = twins(fleet, node);
    return entry->second;
  };
  std::set<std::string> affected = ids;
  for (const std::string& id : ids) {
    const auto it = fleet.nodes.find(id);
    if (it == fleet.nodes.end()) continue;
    for (const Node* twin : twins_of(it->second)) affected.insert(twin->id);
  }
  for (const auto& [id, node] : fleet.nodes) {
    if (has_condition(node.status, condition::kIdentityConflict)) affected.insert(id);
  }
  // Record both directions, so that conflicts are always mutual.
  std::map<std::string, std::set<std::string>> partners;
  for (const std::string& id : affected) {
    const auto it = fleet.nodes.find(id);
    if (it == fleet.nodes.end()) continue;
    for (const Node* twin : twins_of(it->second)) {
      partners[id].insert(twin->id);
      partners[twin->id].insert(id);
    }
  }
  for (const auto& [id, others] : partners) affected.insert(id);
  for (const std::string& id : affected) {
    if (!fleet.nodes.count(id)) continue;
    Node& node = fleet.nodes.edit(id);
    std::vector<const Node*> others;
    for (const std::string& other : partners[id]) others.push_back(&fleet.nodes.at(other));
    const bool conflict = !others.empty() || node.status.elsewhere.has_value();
    if (conflict ? set_condition(node, condition::kIdentityConflict, conflict_reason(node, others),
                                 "", now)
                 : clear_condition(node, condition::kIdentityConflict)) {
      changed.insert(id);
    }
  }
}

Status confirm_hardware(Snapshot& fleet, const std::string& id, Time now,
                        std::set<std::string>& changed) {
  Node& node = fleet.nodes.edit(id);
  const Condition* asked = find_condition(node.status, condition::kHardwareReplaced);
  if (!asked) {
    return fail(Code::kConflict, "nothing_to_confirm",
                std::format("no hardware replacement was detected on {}", node.name),
                std::format("`clusterctl node check {}` inspects its hardware", node.name));
  }
  const Identity known = known_identity(node);
  Identity seen{"", "", node.spec.ssh.host_key, {}};
  if (node.status.hardware) seen = identity_of(*node.status.hardware, node.spec.ssh.host_key);
  // If only a monitor has reported the new hardware, the next check supplies its identity.
  if (compare(known, seen).likeness == Likeness::kSame) seen = {"", "", node.spec.ssh.host_key, {}};
  node.status.identity = std::move(seen);
  if (is_commissioned(node)) {
    set_condition(node, condition::kNeedsVerification,
                  std::format("its hardware was replaced: {}", verify_hint(node)), "", now);
  }
  clear_condition(node, condition::kHardwareReplaced);
  if (stranger_there(node)) node.status.elsewhere.reset();  // that machine is now the node
  changed.insert(id);
  return {};
}

void note_move(Node& node, const std::string& from, Time now) {
  node.status.elsewhere.reset();
  if (!is_commissioned(node)) return;
  const std::string mend = is_only_voter(node)
                               ? std::format(
                                     "the only manager has to keep the old one as a second "
                                     "address; then run `clusterctl node update {}`",
                                     node.name)
                               : std::format(
                                     "`clusterctl node update {}` tells the other members, and "
                                     "keeps its volumes and labels",
                                     node.name);
  set_condition(node, condition::kNeedsVerification,
                std::format("its address was {} and is {}: {}", from, node.spec.addr, mend), "",
                now);
}

Status rename_node(Snapshot& fleet, const std::string& id, const std::string& name,
                   std::set<std::string>& changed) {
  if (auto ok = check_name(name); !ok) return ok;
  Node& node = fleet.nodes.edit(id);
  if (node.name == name) return {};
  if (is_commissioned(node)) {
    return fail(Code::kConflict, "commissioned",
                std::format("{} is {}: its name is part of the cluster", node.name,
                            word(node.status.lifecycle)),
                with_decommission_loss(std::format(
                    "decommission it, rename it, commission it again; or keep {}", node.name)));
  }
  if (auto ok = check_unique(fleet, name, "", id); !ok) return ok;
  node.name = name;
  ++node.generation;
  ++node.resource_version;
  changed.insert(id);
  return {};
}

std::string conflict_hint(const Node& node) {
  if (stranger_there(node)) {
    return std::format(
        "`clusterctl node check {0}` finds out which machine is there; if you know it is the right "
        "one, confirm with `clusterctl node move {0} {1}`",
        node.name, node.spec.addr);
  }
  if (const auto& other = node.status.elsewhere) {
    return std::format(
        "confirm its address with `clusterctl node move {0} {1}` or `clusterctl node move {0} {2}`",
        node.name, node.spec.addr, other->addr);
  }
  return std::format(
      "remove or power off the one that does not belong here, then `clusterctl node check {}`",
      node.name);
}

namespace {

// Returns true if the manager's last reports show that its services run and only lack a majority.
bool waits_for_others(const Node& manager) {
  bool waits = false;
  for (const auto& [name, report] : manager.status.services) {
    if (report.healthy || report.member_id.empty()) continue;
    if (report.members.empty()) return false;
    waits = true;
  }
  return waits;
}

// Names the managers that are down, and not those that wait for them.
std::string hint_for_silent(const std::vector<const Node*>& managers) {
  std::vector<std::string> away, stopped, hints;
  for (const Node* node : managers) {
    if (node->status.presence == Presence::kDisappeared) {
      away.push_back(node->name);
    } else if (!waits_for_others(*node)) {
      stopped.push_back(node->name);
    }
  }
  if (!stopped.empty()) hints.push_back(start_hint(stopped));
  if (!away.empty()) {
    hints.push_back(majority_hint(away, {}));
  }
  return with_recovery(hints.empty() ? "`clusterctl status` shows which members are down"
                                     : join(hints, ". Also "));
}

}  // namespace

Problem no_manager_to_ask(const std::vector<const Node*>& managers, std::string silent) {
  std::vector<std::string> doubtful;
  const Node* first = nullptr;
  for (const Node* node : managers) {
    if (node->status.presence == Presence::kDisappeared ||
        !has_condition(node->status, condition::kIdentityConflict))
      continue;
    if (!first) first = node;
    doubtful.push_back(node->name);
  }
  if (first) {
    return {"no_reachable_manager",
            std::format("a manager whose identity is in doubt cannot be used (IdentityConflict: "
                        "{}), and no other one answers",
                        join(doubtful, ", ")),
            conflict_hint(*first), ""};
  }
  return {"no_reachable_manager", std::move(silent), hint_for_silent(managers), ""};
}

std::optional<Problem> identity_block(const Node& node, bool leaves) {
  if (const Condition* c = find_condition(node.status, condition::kIdentityConflict)) {
    return Problem{"identity_conflict", std::format("{}: {}", node.name, c->reason),
                   conflict_hint(node), node.name};
  }
  const Condition* c = find_condition(node.status, condition::kHardwareReplaced);
  if (!c || leaves) return std::nullopt;
  return Problem{"hardware_replaced", std::format("{}: {}", node.name, c->reason),
                 std::format("`clusterctl node confirm-hardware {}`, then `clusterctl node verify "
                             "{}`",
                             node.name, node.name),
                 node.name};
}

}  // namespace clusterctl::fleet
