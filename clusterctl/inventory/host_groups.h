// Chooses the host group of each host from its groups in the inventory. Internal to this room.
#pragma once

#include <string>
#include <vector>

#include "inventory/reading.h"
#include "inventory/values.h"

namespace clusterctl::inventory {

// Returns a host group or "" for each of `values.hosts`. One note names the hosts that have neither
// a group nor capabilities that place them, and proposes the option that maps theirs.
std::vector<std::string> choose_host_groups(const Sources& sources, const Values& values,
                                            const ReadSettings& settings, Findings& findings);

}  // namespace clusterctl::inventory
