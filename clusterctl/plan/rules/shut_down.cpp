#include "plan/rules/shut_down.h"

#include <algorithm>

#include "fleet/conditions.h"
#include "plan/kinds.h"

namespace clusterctl::plan {

bool is_shut_down(const Node& node) {
  return has_condition(node.status, fleet::condition::kShutDown) && serves(node);
}

bool is_shut_down(const fleet::Snapshot& snapshot) {
  return std::ranges::any_of(snapshot.nodes,
                             [](const auto& entry) { return is_shut_down(entry.second); });
}

Status check_shut_down(const Context& context) {
  const Kind& kind = kind_of(context.request().kind);
  // A start may need these, if a manager is broken, locked or lost.
  const bool repairs = kind.leaves || kind.gives_up_managers || kind.releases_address ||
                       kind.verifies_health || kind.compares;
  const bool only_switches = kind.switches && !kind.events;
  if (kind.read_only || repairs || only_switches || !is_shut_down(context.snapshot())) return {};
  return fail(Code::kConflict, "shut_down", "the cluster is shut down",
              "run `clusterctl cluster start` first");
}

}  // namespace clusterctl::plan
