// Finds the workers in service that have no bearing on whether another node can be commissioned.
// Pure; any thread.
#pragma once

#include <set>
#include <string>

#include "catalog/catalog.h"
#include "fleet/snapshot.h"

namespace clusterctl::plan {

// Returns their ids. Of workers with the same services and health, one is left out to stand for
// all.
std::set<std::string> bystanders(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog);

}  // namespace clusterctl::plan
