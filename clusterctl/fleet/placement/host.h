// Placement rules about the controller's own machine and the choice of the first manager.
// Pure; any thread.
#pragma once

#include "fleet/placement/placement.h"

namespace clusterctl::fleet {

// The evidence that a node is the controller's machine. An address is certain. A machine id is not,
// because machines cloned from one image share it. A node that is labelled as that machine
// (fleet/identity/found.h) gives kNothing, since its operator has confirmed it.
enum class OwnHostMatch { kNothing, kAddress, kMachineId };
OwnHostMatch match_own_host(const OwnHost& own, const Node& node);
// These say whether a node is the machine of this controller, or of one of its standbys.
bool runs_this_controller(const OwnHost& own, const Node& node);
bool runs_a_standby(const Standbys& standbys, const Node& node);
// Returns the hint for the problem "own_host".
std::string own_host_hint(OwnHostMatch by, const std::string& name);

void check_own_host(const Placement& placement, Findings& out);
void check_first_manager(const Placement& placement, Findings& out);

}  // namespace clusterctl::fleet
