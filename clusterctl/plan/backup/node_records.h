// Tells a backup and a restore what the controller has recorded about each node.
// The difference between the two is what has changed since the backup. Pure; any thread.
#pragma once

#include "base/json.h"
#include "catalog/catalog.h"
#include "fleet/snapshot.h"

namespace clusterctl::plan {

// Returns the variable clusterctl_records (docs/dev/run-contract.md).
Json records_variable(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog);

}  // namespace clusterctl::plan
