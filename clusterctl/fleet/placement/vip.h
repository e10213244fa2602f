// Placement rules and queries for the cluster's virtual address (service_vip).
// Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "fleet/placement/placement.h"

namespace clusterctl::fleet {

std::vector<std::string_view> vip_codes();
void check_vip(const Placement& placement, Findings& out);

// Returns every global or per-node service_vip in canonical form. Such an address moves between
// managers, so no node may use it as its own.
std::set<std::string> virtual_addrs(const Snapshot& fleet);
// Checks new global or node variables. Fails with kConflict "vip_taken" if their service_vip is the
// address of a node.
Status check_new_vip(const Snapshot& fleet, const Json& vars);
// Returns the holders of a service's address, sorted by name. Only the newest observation counts,
// and nodes that have disappeared are skipped. Several results mean that several really hold it.
std::vector<const Node*> vip_holders(const Snapshot& fleet, const std::string& service);
// Fails with kConflict "addr_taken" if `addr` is one of `virtual_addrs`.
Status check_own_addr(const std::set<std::string>& virtual_addrs, const std::string& addr);

}  // namespace clusterctl::fleet
