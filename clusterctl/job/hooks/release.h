// Decides which nodes of a release are done. No later run can ask them. Pure; any thread.
#pragma once

#include "job/evaluate.h"

namespace clusterctl::job {

// A node has succeeded as soon as it has reported, whatever becomes of the run. One that cannot be
// reached is given up with a warning if the job is forced, or if it refuses the key after an
// earlier try whose report may be lost.
void record_releases(Job& job, const EndedRun& run, StageOutcome& outcome);

}  // namespace clusterctl::job
