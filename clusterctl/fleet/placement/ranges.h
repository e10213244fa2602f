// The placement rule for the address ranges of UCP's Kubernetes.
// The role `ucp` repeats it with the routes of each node. Pure; any thread.
#pragma once

#include "fleet/placement/placement.h"

namespace clusterctl::fleet {

// Checks that the ranges of pods and services hide no node and do not overlap swarm's pools.
void check_address_ranges(const Placement& placement, Findings& out);

}  // namespace clusterctl::fleet
