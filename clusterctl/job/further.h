// Rolling work in many batches is planned piece by piece: the next piece when the last one is done,
// on what is true then. Pure; any thread.
#pragma once

#include "base/error.h"
#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

// Moves nodes from `job.work.later` into new batches. A node that cannot be worked on any more has
// failed, and the others go on; an Error says why nothing can.
Status plan_further(Job& job, const fleet::Snapshot& fleet, const catalog::Catalog& catalog);

}  // namespace clusterctl::job
