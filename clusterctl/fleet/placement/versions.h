// Placement rules for service versions and for variables with a fixed set of values.
// Pure; any thread.
#pragma once

#include "fleet/placement/placement.h"

namespace clusterctl::fleet {

// Refuses versions written as decimal numbers, and versions of services that have none.
void check_versions(const Placement& placement, Findings& out);
// Checks that required versions are set and are compatible with each other.
void check_version_compatibility(const Placement& placement, Findings& out);
// Checks that each variable in Placement::choices has an allowed value.
void check_providers(const Placement& placement, Findings& out);

}  // namespace clusterctl::fleet
