// Placement rules for the nodes that run the Docker image registry (DTR or the open one).
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "fleet/placement/placement.h"

namespace clusterctl::fleet {

// Returns the commissioned registry nodes outside the request.
std::vector<const ExistingNode*> existing_registry(const Placement& placement);

// Returns the capabilities `given`, plus the one that variables imply: `dtr_bootstrap_node_name`
// names the registry's controller, and `dtr_replica: true` makes a replica. An explicit registry
// capability is kept; check_registry_variables reports contradictions. `own_vars` holds the
// variables of the node and the request, without globals.
std::vector<std::string> with_implied_capabilities(const Node& node, std::vector<std::string> given,
                                                   const std::vector<std::string>& group_default,
                                                   const Json& vars, const Json& own_vars,
                                                   const RegistryCapabilities& registry);

// Checks that capabilities are compatible and that there is only one registry controller.
void check_registry(const Placement& placement, Findings& out);
// Checks that each replica has a healthy registry to join.
void check_registry_cluster(const Placement& placement, Findings& out);
// Checks that registry_provider lets a registry be installed.
void check_registry_provider(const Placement& placement, Findings& out);
// Checks that registry_address is valid, and is set where it is needed.
void check_registry_address(const Placement& placement, Findings& out);
// Checks that the variables do not contradict the capabilities.
void check_registry_variables(const Placement& placement, Findings& out);
// Warns about an even number of registry nodes.
void check_registry_count(const Placement& placement, Findings& out);

}  // namespace clusterctl::fleet
