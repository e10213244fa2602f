#include <algorithm>
#include <format>

#include "base/host_name.h"
#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/identity/recognize.h"
#include "fleet/input_checks.h"
#include "fleet/names.h"
#include "fleet/operation.h"
#include "fleet/placement/vip.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

bool lives(const Node& node) {
  return node.status.presence == Presence::kDiscovered;
}

// Returns true only if evidence shows two machines. Without evidence, the name decides.
bool apart(const Identity& seen, const Node& node) {
  return compare_nodes(seen, known_identity(node)) == Likeness::kDifferent;
}

bool name_is_taken(const Snapshot& fleet, const std::string& name) {
  return fleet.nodes.count(name) != 0 ||
         std::any_of(fleet.nodes.begin(), fleet.nodes.end(),
                     [&](const auto& n) { return same_name(n.second.name, name); });
}

const Node* by_label(const Snapshot& fleet, const std::string& name) {
  if (const Node* exact = fleet.by_name(name)) return exact;
  const Node* found = nullptr;
  for (const auto& [id, node] : fleet.nodes) {
    if (!same_name(node.name, name)) continue;
    if (found) return nullptr;  // ambiguous
    found = &node;
  }
  return found;
}

void move_to(Node& node, const std::string& addr, Time now) {
  const std::string from = node.spec.addr;
  NodeSpec spec = node.spec;
  spec.addr = addr;
  set_spec(node, std::move(spec));
  note_move(node, from, now);
  set_presence(node, Presence::kDiscovered, now);
}

// Processes one report of a discovered machine.
class Discovery {
 public:
  Discovery(Snapshot& fleet, const Sighting& s, const std::function<std::string()>& new_id,
            Time now, std::set<std::string>& changed)
      : fleet_(fleet), s_(s), new_id_(new_id), now_(now), changed_(changed) {}

  Recognized run() {
    const auto found = matching_nodes(fleet_, s_, "");
    if (found.size() > 1) return several(found);
    if (virtual_addrs(fleet_).count(canonical_addr(s_.addr))) return at_virtual(found);
    if (found.size() == 1) return known(found[0]->id);
    if (const Node* there = fleet_.by_addr(s_.addr)) return at_address(*there);
    if (const Node* named = by_label(fleet_, s_.name)) {
      if (!apart(s_.identity, *named)) return known(named->id);
    }
    return make();
  }

 private:
  Node& node(const std::string& id) { return fleet_.nodes.edit(id); }
  Recognized answer(Finding finding, const std::string& id, std::string message) {
    return {finding, id, std::move(message)};
  }

  // The matching nodes are already in conflict. The one at the reported address is alive.
  Recognized several(const std::vector<const Node*>& found) {
    std::vector<std::string> names;
    for (const Node* n : found) {
      names.push_back(n->name);
      if (same_addr(n->spec.addr, s_.addr)) seen(node(n->id));
    }
    return answer(Finding::kConflict, found[0]->id,
                  std::format("{} have this identity", join(names, " and ")));
  }

  void seen(Node& n) {
    changed_.insert(n.id);
    set_presence(n, Presence::kDiscovered, now_);
  }

  Recognized known(const std::string& id) {
    Node& n = node(id);
    if (n.spec.acceptance == Acceptance::kRejected)
      return answer(Finding::kIgnored, id, std::format("{} was rejected", n.name));
    if (!same_addr(n.spec.addr, s_.addr)) return elsewhere(n);
    return here(n);
  }

  Recognized here(Node& n) {
    seen(n);
    return judged(n, Finding::kKnown, name_note(n));
  }

  Recognized judged(Node& n, Finding finding, std::string message) {
    const Identity before = known_identity(n);
    const bool shared = serial_is_shared(fleet_, before, s_.identity);
    const LikenessRow& row = compare(before, s_.identity, shared);
    clear_address_claim(n, row.likeness);
    apply_comparison(n, row, s_.identity, "", now_);
    if (const Condition* c = find_condition(n.status, condition::kHardwareReplaced))
      return answer(Finding::kReplaced, n.id, c->reason);
    return answer(finding, n.id, std::move(message));
  }

  std::string name_note(const Node& n) const {
    if (s_.name.empty() || name_is_taken(fleet_, s_.name)) return "known as " + n.name;
    return std::format("known as {}; `clusterctl node rename {} {}` adopts its new name", n.name,
                       n.name, s_.name);
  }

  // Any manager may hold the virtual address, so the report only shows that the sender is alive.
  Recognized at_virtual(const std::vector<const Node*>& found) {
    const Node* holder = found.empty() ? by_label(fleet_, s_.name) : found[0];
    const std::string where = s_.addr + " is the virtual address of the cluster";
    if (!holder || (found.empty() && apart(s_.identity, *holder)))
      return answer(Finding::kIgnored, "", where + ": report the machine's own address");
    if (holder->spec.acceptance == Acceptance::kRejected) return known(holder->id);
    seen(node(holder->id));
    return answer(Finding::kKnown, holder->id, std::format("known as {}; {}", holder->name, where));
  }

  // Handles a known machine that is reported at another address.
  Recognized elsewhere(Node& n) {
    const Node* owner = fleet_.by_addr(s_.addr, n.id);
    if (lives(n) || owner) {
      changed_.insert(n.id);
      n.status.elsewhere = Elsewhere{s_.addr, s_.name, now_};
      if (owner && swapped_addresses(n)) {
        return judged(
            n, Finding::kMoved,
            std::format("{} is at {} now: nodes have swapped addresses", n.name, s_.addr));
      }
      return answer(
          Finding::kConflict, n.id,
          owner ? std::format("this machine has the identity of {} but the address of {}", n.name,
                              owner->name)
                : std::format("this machine has the identity of {}, which answers at {} as well",
                              n.name, n.spec.addr));
    }
    const std::string from = n.spec.addr;
    changed_.insert(n.id);
    move_to(n, s_.addr, now_);
    return judged(n, Finding::kMoved, std::format("{} has moved from {}", n.name, from));
  }

  // Detects a cycle of machines that swapped addresses, and moves them all at once. Each report
  // must be newer than the last sighting of its node at the old address.
  bool swapped_addresses(const Node& first) {
    std::map<std::string, std::string> to;  // node -> its new address
    for (const Node* n = &first; to.count(n->id) == 0;) {
      const auto& other = n->status.elsewhere;
      if (!other || other->since <= n->status.last_seen.value_or(Time{})) return false;
      to[n->id] = other->addr;
      n = fleet_.by_addr(other->addr, n->id);
      if (!n) return false;
      if (n == &first) break;
      if (to.count(n->id) != 0) return false;  // a cycle that does not include `first`
    }
    for (const auto& [id, addr] : to) {
      changed_.insert(id);
      move_to(node(id), addr, now_);
    }
    return true;
  }

  // Handles a report that matches a node's address but not its identity.
  Recognized at_address(const Node& there) {
    Node& n = node(there.id);
    // A replaced blade shows up with the same name and address but another identity.
    if (!apart(s_.identity, n) || same_name(n.name, s_.name)) return known(n.id);
    changed_.insert(n.id);
    n.status.elsewhere = Elsewhere{s_.addr, s_.name, now_};
    return answer(
        Finding::kConflict, n.id,
        std::format("{} is the address of {}, which is another machine", s_.addr, n.name));
  }

  // If another machine has the name, this derives a new one, so that no machine is dropped.
  std::string free_name(const std::string& new_id) const {
    if (!name_is_taken(fleet_, s_.name)) return s_.name;
    if (!has_evidence(s_.identity)) return "";
    std::vector<std::string> suffixes{usable_serial(s_.identity.serial),
                                      usable_uuid(s_.identity.uuid)};
    for (const std::string& mac : s_.identity.macs) suffixes.push_back(usable_mac(mac));
    suffixes.push_back(new_id);
    for (const std::string& suffix : suffixes) {
      if (suffix.empty()) continue;
      std::string name = name_with_suffix(s_.name, suffix);
      if (check_name(name) && !name_is_taken(fleet_, name)) return name;
    }
    return "node-" + new_id;
  }

  Recognized make() {
    NewNode wanted;
    const std::string new_id = new_id_();
    wanted.name = free_name(new_id);
    if (wanted.name.empty()) {
      return answer(
          Finding::kIgnored, "",
          std::format(
              "the name {} matches several nodes: report the full name or the serial number",
              s_.name));
    }
    wanted.spec.addr = s_.addr;
    wanted.spec.acceptance = acceptance_by_policy(fleet_.cluster);
    auto made = add_node(fleet_, wanted, new_id, now_);
    if (!made) return answer(Finding::kIgnored, "", made.error().message);
    merge_identity(*made, s_.identity);
    set_presence(*made, Presence::kDiscovered, now_);
    changed_.insert(made->id);
    const std::string id = made->id;
    Node& n = fleet_.nodes.put(id, std::move(*made));
    return answer(Finding::kNew, id,
                  std::format("new node {}, {}", n.name, word(n.spec.acceptance)));
  }

  Snapshot& fleet_;
  const Sighting& s_;
  const std::function<std::string()>& new_id_;
  Time now_;
  std::set<std::string>& changed_;
};

// Returns true for another machine with either the node's name or its address. A machine with both
// is the node on new hardware.
bool is_stranger(const Sighting& s, const Node& node) {
  const bool there = same_addr(node.spec.addr, s.addr), named = same_name(node.name, s.name);
  if (there && named) return false;
  const auto& other = node.status.elsewhere;
  return apart(s.identity, node) ||
         (there && other && same_addr(other->addr, s.addr) && same_name(other->name, s.name));
}

// Ends any conflict that the other machine caused. The node's presence does not change.
Recognized stranger_gone(const Sighting& s, Node& node, std::set<std::string>& changed) {
  const auto& other = node.status.elsewhere;
  if (!other || !same_addr(other->addr, s.addr))
    return {Finding::kIgnored, node.id, std::format("this machine is not {}", node.name)};
  node.status.elsewhere.reset();
  changed.insert(node.id);
  return {Finding::kKnown, node.id,
          std::format("the other machine at the address of {} is gone", node.name)};
}

}  // namespace

std::string_view word(Finding finding) {
  switch (finding) {
    case Finding::kKnown:
      return "known";
    case Finding::kMoved:
      return "moved";
    case Finding::kReplaced:
      return "replaced";
    case Finding::kNew:
      return "new";
    case Finding::kConflict:
      return "conflict";
    case Finding::kIgnored:
      break;
  }
  return "ignored";
}

std::string normal_label(std::string_view label) {
  return normal_host_name(trim(label));
}

Recognized discovered(Snapshot& fleet, const Sighting& sighting,
                      const std::function<std::string()>& new_id, Time now,
                      std::set<std::string>& changed) {
  return Discovery(fleet, sighting, new_id, now, changed).run();
}

Recognized disappeared(Snapshot& fleet, const Sighting& s, Time now,
                       std::set<std::string>& changed) {
  const auto found = matching_nodes(fleet, s, "");
  const auto there = std::find_if(found.begin(), found.end(), [&](const Node* n) {
    return !s.addr.empty() && same_addr(n->spec.addr, s.addr);
  });
  const Node* node = there != found.end() ? *there : found.empty() ? nullptr : found[0];
  if (!node) node = fleet.by_addr(s.addr);
  if (!node) node = by_label(fleet, s.name);
  if (!node) return {Finding::kIgnored, "", "no node matches this report"};
  Node& n = fleet.nodes.edit(node->id);
  if (found.empty() && is_stranger(s, n)) return stranger_gone(s, n, changed);
  if (!s.addr.empty() && !same_addr(n.spec.addr, s.addr)) {
    if (!n.status.elsewhere || !same_addr(n.status.elsewhere->addr, s.addr))
      return {Finding::kIgnored, n.id, std::format("{} is at {}", n.name, n.spec.addr)};
    n.status.elsewhere.reset();
    changed.insert(n.id);
    return {Finding::kKnown, n.id,
            std::format("the other machine with the identity of {} is gone", n.name)};
  }
  record_presence(fleet, n.id, Presence::kDisappeared, now, changed);
  return {Finding::kKnown, n.id, "known as " + n.name};
}

void record_presence(Snapshot& fleet, const std::string& id, Presence presence, Time now,
                     std::set<std::string>& changed, std::optional<Time> answered) {
  if (!fleet.nodes.count(id)) return;
  Node& node = fleet.nodes.edit(id);
  const auto& other = node.status.elsewhere;
  const bool moved = presence == Presence::kDisappeared && other &&
                     !same_addr(other->addr, node.spec.addr) &&
                     check_unique(fleet, "", other->addr, id).has_value();
  if (set_presence(node, presence, now)) changed.insert(id);
  if (presence == Presence::kDisappeared && answered &&
      *answered > node.status.last_seen.value_or(Time{})) {
    node.status.last_seen = answered;
  }
  if (moved) move_to(node, std::string(other->addr), now);
}

}  // namespace clusterctl::fleet
