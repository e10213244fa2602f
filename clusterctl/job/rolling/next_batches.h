// Plans the next batches of a long rolling job on the current state of the fleet.
// Pure; any thread.
#pragma once

#include "base/error.h"
#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/fleet_cache.h"
#include "job/job.h"

namespace clusterctl::job {

// Moves nodes from `job.work.later` into new batches. A node that can no longer be planned fails
// while the others continue. An Error means that no node can continue.
Status plan_next_batches(Job& job, const fleet::Snapshot& fleet, const catalog::Catalog& catalog);

// Passes over the job's nodes that its new plan has left out, because they have died meanwhile.
void leave_out_unplanned(Job& job, const plan::Plan& plan, const fleet::Snapshot& fleet);

// Gives the nodes of the batch the role, host group and capabilities that they have by now.
void renew_roles_of_batch(Job& job, int batch, const fleet::Snapshot& fleet,
                          const catalog::Catalog& catalog);

// Brings the nodes and the stages before the first batch up to date, after a pause among them.
void renew_before_batches(Job& job, const fleet::Snapshot& fleet, const catalog::Catalog& catalog);

// Moves the nodes of this batch and of all later ones back into `job.work.later`, if the batch was
// planned on something that has changed since. Returns true if it has done so.
bool drop_outdated_batches(Job& job, int batch, FleetCache& fleet, const catalog::Catalog& catalog);

}  // namespace clusterctl::job
