// Lets an adoption take a member whose service is unhealthy, and ends it with advice.
// Pure; any thread.
#pragma once

#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Turns the failure of each node that has reported on all of its services into a warning.
void tolerate_unhealthy_members(const Job& job, const StageStatus& stage, StageOutcome& outcome);

// Adds a note with the command that keeps the guards of volumes, if they were turned off before.
void offer_guards(Job& job, const fleet::Snapshot& fleet);

}  // namespace clusterctl::job
