// Placement rules against nodes that share a name, address, machine id or serial number.
// Pure; any thread.
#pragma once

#include <string>

#include "fleet/placement/placement.h"

namespace clusterctl::fleet {

// Checks that names and addresses are unique.
void check_distinct(const Placement& placement, Findings& out);
// Detects clones of one image that still share a machine id. It only warns until `check` has
// inspected the machines, because the stored ids may be out of date.
void check_machine_ids(const Placement& placement, Findings& out);
void check_serials(const Placement& placement, Findings& out);

// Returns a hint on how to give the machine a new machine id.
std::string new_machine_id(const std::string& name);

}  // namespace clusterctl::fleet
