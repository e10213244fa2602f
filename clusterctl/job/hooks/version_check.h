// Compares the version of a converged or upgraded service with the wanted one.
// Pure; any thread.
#pragma once

#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Adds a failure to the outcome of `verify` for each healthy node that reports another version.
void refuse_other_version(const Job& job, const StageStatus& stage, StageOutcome& outcome);

}  // namespace clusterctl::job
