// Tells the part that each node has in the cluster, now or after some plans.
// It is much cheaper than fleet_after. Pure; the results point into the snapshot.
#pragma once

#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

struct PlannedNode {
  const Node* node = nullptr;
  // A plan may give the node other values than its record has.
  const SpecChange* change = nullptr;
  bool in_cluster = false, manages = false, has_registry = false;

  const std::string& host_group() const;
  // Returns the name of its failure domain, or "".
  std::string domain() const;
};

struct PlannedFleet {
  std::vector<PlannedNode> nodes;  // all nodes but those that leave
  // The plans add, move or remove such a node.
  bool concerns_managers = false, concerns_registry = false;
};

// Returns true if the plan adds, moves or removes nodes.
bool changes_membership(const Plan& plan);
PlannedFleet nodes_after(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                         const std::vector<const Plan*>& plans);

}  // namespace clusterctl::plan
