// This file finds managers that a recovery has given up and that have come back as a majority.
#include <format>
#include <map>

#include "fleet/former_manager.h"
#include "health/finders.h"

namespace clusterctl::health {

void find_old_majority(const Facts& facts, Findings& out) {
  std::map<std::string, std::vector<const fleet::Node*>> back;  // by recovery
  for (const auto& [id, node] : facts.fleet.nodes) {
    const fleet::FormerManager* former = fleet::former_manager(node);
    if (former && former->returned && node.status.presence != fleet::Presence::kDisappeared)
      back[former->job].push_back(&node);
  }
  for (const auto& [job, nodes] : back) {
    int voters = static_cast<int>(nodes.size());
    for (const fleet::Node* node : nodes) voters = std::max(voters, node->status.former->voters);
    if (static_cast<int>(nodes.size()) < fleet::majority(voters)) continue;
    for (const fleet::Node* node : nodes) {
      out.push_back({code::kOldMajority, node,
                     std::format("{} of the {} former managers answer again, with their old data",
                                 nodes.size(), voters)});
    }
  }
}

}  // namespace clusterctl::health
