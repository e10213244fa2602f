// Computes at the end of a job its final state, and each node's lifecycle and conditions.
// Pure; any thread.
#pragma once

#include <vector>

#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/environment.h"
#include "job/job.h"

namespace clusterctl::job {

// Returns the changes for nodes that have succeeded before the end of the job.
// `plan` needs only the stages that name these nodes.
std::vector<NodeChange> nodes_done(Job& job, plan::Plan plan,
                                   const std::vector<const NodeOutcome*>& nodes,
                                   const fleet::Snapshot& fleet, const catalog::Catalog& catalog);

// Sets the job's final state and returns the changes to its nodes.
std::vector<NodeChange> finish_job(Job& job, const fleet::Snapshot& fleet,
                                   const catalog::Catalog& catalog, Time now);

}  // namespace clusterctl::job
