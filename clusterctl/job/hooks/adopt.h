// Lets an adoption take a member as it is, even if one of its services is unhealthy.
// Pure; any thread.
#pragma once

#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Turns the failure of each node that has reported on all of its services into a warning.
void tolerate_unhealthy_members(const Job& job, const StageStatus& stage, StageOutcome& outcome);

}  // namespace clusterctl::job
