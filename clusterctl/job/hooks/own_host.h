// Refuses to commission a node that the stage `check` reveals as the controller's own machine.
// The planner misses it if the node has a second name or a translated address. Pure; any thread.
#pragma once

#include "fleet/snapshot.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Adds a failure for such a node to the outcome of `check`, unless the request allows it.
void refuse_own_host(const Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                     StageOutcome& outcome);

}  // namespace clusterctl::job
