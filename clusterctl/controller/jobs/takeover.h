// Takes over the jobs that a former leader has left in the middle of a run.
// They end as interrupted, and the commit that ends one also queues its continuation.
#pragma once

#include <string>

#include "controller/state/edit.h"

namespace clusterctl::controller {

// Marks the runs that are prepared or going as those of a former leader.
void orphan_open_runs(Edit& edit);

// Adds the continuation of a job that ends in this edit, if a lost lead has interrupted it. No job
// is resumed twice at the same place, because one that kills controllers must not visit them all.
void resume_if_orphaned(Edit& edit, const std::string& job_id);

}  // namespace clusterctl::controller
