// Rules for services that a cluster gets or loses after its nodes were put into service.
// The functions only read their arguments, so any thread may call them.
#pragma once

#include <string>
#include <vector>

#include "plan/plan.h"

namespace clusterctl::plan {

// Returns the services that a commissioned node should have with these effective variables.
std::vector<std::string> desired_services(const catalog::Catalog& catalog, const fleet::Node& node,
                                          const Json& vars);

// Returns the managers' services with members that the stage brings and that no node has yet. Its
// first target founds them. The first commission of a cluster has an initiator instead.
std::vector<std::string> services_to_found(const fleet::Snapshot& snapshot,
                                           const catalog::Catalog& catalog, const Stage& stage);

// Returns true if the node differs from what was applied only by variables that its engine and its
// scheduler do not read, or take by a reload. An added service must not disrupt the node, and a
// removed one must disrupt nothing. `after` holds the node's future services.
bool spares_tasks(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                  const fleet::Node& node, const std::vector<std::string>& after,
                  const Json& request_vars);

}  // namespace clusterctl::plan
