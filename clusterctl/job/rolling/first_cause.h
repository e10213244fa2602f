// Keeps the first failure of a job as its cause, and says which resume gets past it.
// Pure; any thread.
#pragma once

#include "job/job.h"

namespace clusterctl::job {

// A failed node stays out of service until its job ends, so later checks may stop the job because
// of it. This puts that node's failure back into the job's reason, error and hint.
void keep_first_cause(Job& job);

// Returns true if rolling work has failed because it could not take this node out of service.
bool could_not_take_out(const Job& job, const NodeOutcome& node);
// Returns true if that was for tasks which have no other place, so that accept_downtime helps.
bool needs_downtime(const Job& job, const NodeOutcome& node);

// Adds the command that goes on to the hint of a job that has ended with such a failure.
void hint_at_resume(Job& job);

}  // namespace clusterctl::job
