// What the end of a job means for its nodes. Pure; any thread.
#pragma once

#include <vector>

#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/job.h"
#include "job/surroundings.h"

namespace clusterctl::job {

// What becomes of nodes of `job` for which this kind of work has reached its aim.
std::vector<NodeChange> nodes_done(Job& job, const std::vector<const NodeOutcome*>& nodes,
                                   const fleet::Snapshot& fleet, const catalog::Catalog& catalog);

// When the new node of a replacement is done, the old one has given up its place, whatever becomes
// of it: it does not do so a second time, and work that breaks off now is gone on with from there.
void note_replaced(const Job& job, const fleet::Snapshot& fleet, std::vector<NodeChange>& changes);

// Sets the job's final state and proposes what becomes of its nodes.
std::vector<NodeChange> finish_job(Job& job, const fleet::Snapshot& fleet,
                                   const catalog::Catalog& catalog, Time now);

}  // namespace clusterctl::job
