// Placement rules for the storage of the Docker image registry.
// The storage must be a known type and the same on all registry nodes. A local disk is refused on
// blades and for more than one node. Pure; any thread.
#pragma once

#include "fleet/placement/placement.h"

namespace clusterctl::fleet {

void check_registry_storage(const Placement& placement, Findings& out);

}  // namespace clusterctl::fleet
