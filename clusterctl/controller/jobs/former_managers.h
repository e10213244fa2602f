// Follows the managers that a recovery has given up.
// One that answers again still runs the service of the virtual address, so the daemon stops that by
// a job, as the plan of the recovery has said.
#pragma once

#include "controller/state/edit.h"
#include "job/job.h"

namespace clusterctl::controller {

// Records in the edit's nodes which managers this step of `job` gives up, or has found running.
void note_former_managers(Edit& edit, const job::Job& job);

// Commits a job for each such manager that answers and may still take the address.
void queue_address_releases(Edit& edit);

}  // namespace clusterctl::controller
