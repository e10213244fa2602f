// Builds the input of the placement rules: the candidate nodes and the cluster they would join.
// The results point into the snapshot and are valid only during the planning call.
#pragma once

#include <string>
#include <vector>

#include "fleet/placement/placement.h"
#include "plan/context.h"

namespace clusterctl::plan {

// Describes `node` as it would be with this group, these effective capabilities and services.
fleet::Candidate candidate_for(const Context& context, const Node& node, const std::string& group,
                               std::vector<std::string> capabilities,
                               std::vector<std::string> services);

// Adds dependencies, ports, memory and versions from the catalog to `c`, whose services, role and
// variables must already be set.
void add_catalog_facts(const catalog::Catalog& catalog, fleet::Candidate& c);

// `staying` lists the managers outside the request. `peer` is a reachable one of them, or nullptr.
fleet::Placement placement_for(const Context& context,
                               const std::vector<fleet::Candidate>& candidates,
                               const NodeList& staying, const Node* peer);

}  // namespace clusterctl::plan
