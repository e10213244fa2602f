#include "controller/state/matched_machines.h"

#include <algorithm>

#include "fleet/identity/identity.h"
#include "fleet/power/machine_index.h"

namespace clusterctl::controller {
namespace {

bool may_change_matches(const fleet::Snapshot& before, const Change& change, bool is_first) {
  if (!change.machines.empty() && !change.only_switches_machines) return true;
  if (fleet::bmcs_of(before).machines.empty()) return false;
  if (is_first) return true;
  return !change.removed_nodes.empty() || std::ranges::any_of(change.nodes, [&](const auto& entry) {
    const fleet::Node& node = entry.second;
    const auto was = before.nodes.find(entry.first);
    return was == before.nodes.end() || was->second.spec.acceptance != node.spec.acceptance ||
           (was->second.status.machine != node.status.machine && !change.only_switches_machines) ||
           fleet::known_identity(was->second) != fleet::known_identity(node);
  });
}

}  // namespace

void match_machines(const State& before, Change& change, bool is_first) {
  if (!may_change_matches(*before.fleet, change, is_first)) return;
  const State after = apply(before, change);
  const fleet::MachineIndex index(*after.fleet);
  for (const auto& [id, node] : after.fleet->nodes) {
    const fleet::Machine* machine = index.of(node).machine();
    const auto found = machine ? std::optional(machine->found) : std::nullopt;
    if (found != node.status.machine)
      change.nodes.try_emplace(id, node).first->second.status.machine = found;
  }
}

}  // namespace clusterctl::controller
