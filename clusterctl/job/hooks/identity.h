// Keeps a running job from changing a node that may be another machine than the recorded one.
// That suspicion comes from the job's own check or from a monitor. Pure; any thread.
#pragma once

#include <optional>

#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

// Marks such nodes as failed before a stage changes them. If one of them is a manager that is being
// commissioned, returns the reason to stop the whole job.
std::optional<Problem> leave_out_doubtful(Job& job, const StageStatus& stage,
                                          const fleet::Snapshot& fleet);

}  // namespace clusterctl::job
