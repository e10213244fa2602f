// Reads the hosts of a launchpad.yaml or a k0sctl.yaml, which share their form.
// Nothing else of the file is taken or shown, since it holds passwords. Internal to this room.
#pragma once

#include <string_view>

#include "inventory/lists/listed_machines.h"

namespace clusterctl::inventory {

// Returns false if the text is neither. Values may name environment variables, as in those
// programs.
bool read_launchpad(std::string_view text, ListedMachines& out);

}  // namespace clusterctl::inventory
