// Tells the managers that a recovery has given up, and whose disks still hold the old cluster.
// Pure; any thread.
#pragma once

#include "fleet/conditions.h"
#include "fleet/node.h"

namespace clusterctl::fleet {

// Returns null for any other node, also once the machine has been cleaned.
inline const FormerManager* former_manager(const Node& node) {
  const bool uncleaned = !node.status.applied && has_condition(node.status, condition::kNotCleaned);
  return uncleaned && node.status.former ? &*node.status.former : nullptr;
}

}  // namespace clusterctl::fleet
