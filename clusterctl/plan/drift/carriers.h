// Finds the nodes of the services that another service has to know, such as its back ends.
// The catalog's keys `knows` and `follows` ask for this. Pure; any thread.
#pragma once

#include <set>
#include <string>

#include "catalog/catalog.h"
#include "fleet/snapshot.h"

namespace clusterctl::plan {

// Returns the variable clusterctl_carriers for hosts with these services. It lists the nodes that
// should have a service, so a node counts while it is commissioned, and not while it leaves.
Json known_nodes(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                 const std::set<std::string>& services);

// Returns true if known_nodes() makes the same of both records of a node.
bool is_known_alike(const fleet::Node& a, const fleet::Node& b);

// Returns the name under which those nodes count as a variable of a service that follows them.
std::string followed_variable(const std::string& service);

}  // namespace clusterctl::plan
