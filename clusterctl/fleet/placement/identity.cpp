#include "fleet/placement/identity.h"

#include <format>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "base/data_loss.h"
#include "base/strings.h"
#include "fleet/identity/identity.h"
#include "fleet/input_checks.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

// A candidate and another node, candidate or commissioned, that have the same `value`.
struct Clash {
  const Candidate* candidate;
  const Node* other;
  std::string value;
};

std::vector<Clash> clashes(const Placement& p, std::string (*value_of)(const Node&)) {
  std::map<std::string, const Node*> seen;
  std::set<std::string_view> candidates;
  for (const Candidate& c : p.candidates) candidates.insert(c.node->id);
  for (const auto& [id, node] : p.snapshot->nodes) {
    if (!is_commissioned(node) || candidates.count(id)) continue;
    if (const std::string value = value_of(node); !value.empty()) seen.emplace(value, &node);
  }
  std::vector<Clash> out;
  for (const Candidate& c : p.candidates) {
    const std::string value = value_of(*c.node);
    if (value.empty()) continue;
    const auto [it, fresh] = seen.emplace(value, c.node);
    if (!fresh) out.push_back({&c, it->second, value});
  }
  return out;
}

std::string machine_id_of(const Node& node) {
  return node.status.hardware ? lower(node.status.hardware->machine_id) : "";
}

std::string serial_of(const Node& node) {
  return node.status.hardware ? usable_serial(node.status.hardware->serial) : "";
}

// Decides whether two nodes with the same serial may be one machine. Blades share the serial of
// their enclosure and virtual machines that of their host, so other evidence comes first. Different
// machine ids mean two machines if both answer, but most likely a reinstallation if one has
// disappeared.
bool may_be_one_machine(const Node& a, const Node& b) {
  if (compare_nodes(known_identity(a), known_identity(b)) == Likeness::kDifferent) return false;
  return machine_id_of(a).empty() || machine_id_of(b).empty() ||
         b.status.presence == Presence::kDisappeared;
}

}  // namespace

std::string new_machine_id(const std::string& name) {
  return std::format(
      "give {} a machine id of its own: run `rm -f /etc/machine-id /var/lib/dbus/machine-id; "
      "systemd-machine-id-setup` on it as root, then reboot",
      name);
}

void check_distinct(const Placement& p, Findings& out) {
  for (const Clash& clash : clashes(p, [](const Node& n) { return n.name; })) {
    const std::string& name = clash.candidate->node->name;
    out.refuse("same_name", *clash.candidate, std::format("two nodes are called {}", shown(name)),
               std::format("`clusterctl node rename {} NAME`", clash.candidate->node->id));
  }
  for (const Clash& clash : clashes(p, [](const Node& n) { return canonical_addr(n.spec.addr); })) {
    const std::string& name = clash.candidate->node->name;
    out.refuse("same_addr", *clash.candidate,
               std::format("{} and {} have the same address {}", name, clash.other->name,
                           shown(clash.value)),
               std::format("`clusterctl node move {0} ADDRESS` corrects it; `clusterctl node rm "
                           "{0}` if it is {1} entered twice",
                           name, clash.other->name));
  }
}

void check_machine_ids(const Placement& p, Findings& out) {
  for (const Clash& clash : clashes(p, machine_id_of)) {
    const std::string& name = clash.candidate->node->name;
    const std::string message =
        std::format("{} {} the same machine id as {}: were they made from one image?", name,
                    p.just_checked ? "has" : "had, at its last check,", clash.other->name);
    if (p.just_checked) {
      out.refuse(
          "same_machine_id", *clash.candidate, message,
          std::format("{0}. If {1} already has a new id, run `clusterctl node check {1}` instead",
                      new_machine_id(name), clash.other->name));
    } else {
      out.warn("same_machine_id", name, message,
               "the job checks this again before it changes anything");
    }
  }
}

void check_serials(const Placement& p, Findings& out) {
  std::map<std::string, std::vector<const Node*>> having;
  for (const auto& [id, node] : p.snapshot->nodes) {
    if (is_commissioned(node)) having[serial_of(node)].push_back(&node);
  }
  having.erase("");
  for (const Candidate& c : p.candidates) {
    const Node *same = nullptr, *shares = nullptr;
    const auto others = having.find(serial_of(*c.node));
    if (others == having.end()) continue;
    for (const Node* other : others->second) {
      if (other->id != c.node->id) (may_be_one_machine(*c.node, *other) ? same : shares) = other;
    }
    const auto message = [&](const Node& other) {
      return std::format("{} and {} have the same serial number {}", c.node->name, other.name,
                         shown(c.node->status.hardware->serial));
    };
    if (same) {
      const bool gone = same->status.presence == Presence::kDisappeared;
      out.refuse("same_serial", c,
                 message(*same) + (gone ? ", and " + same->name + " does not answer" : ""),
                 with_forced_removal_loss(std::format(
                     "if it is the same machine: `clusterctl node decommission {} --force "
                     "--i-have-powered-it-off` first",
                     same->name)));
    } else if (shares) {
      out.warn("shared_serial", c.node->name, message(*shares),
               "fine for blades of one enclosure and virtual machines on one host");
    }
  }
}

}  // namespace clusterctl::fleet
