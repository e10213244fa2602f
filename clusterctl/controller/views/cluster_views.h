// JSON views of the managers and services as they were last observed.
// The functions are pure.
#pragma once

#include "catalog/catalog.h"
#include "controller/state/change.h"

namespace clusterctl::controller {

// Returns {"scheduler", "observed", "managers": [...]}. The list has the managers that the
// cluster's scheduling service reports, and the fleet's managers that it does not know.
Json managers_view(const State& state, const catalog::Catalog& catalog);

// Returns {"services": [...]} with the node count, versions, health and endpoints of each service.
// With `only`, it counts just the nodes of these names.
Json services_view(const State& state, const catalog::Catalog& catalog,
                   const std::vector<std::string>& only);

}  // namespace clusterctl::controller
