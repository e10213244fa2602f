// Tracks interrupted runs, so that the next run on a node first kills their leftover processes.
// That step is called the fence. It is needed because the remote half of a killed task keeps
// running. A node's record names such runs until a fenced run has succeeded there. Any thread.
#pragma once

#include <string>
#include <vector>

#include "job/environment.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Returns the runs whose processes may still be on the stage's targets, newest first. They come
// from the nodes' records, from this job and from the job that it continues.
std::vector<std::string> fence_runs(const Context& context, const Job& job,
                                    const StageStatus& stage);

// Records in `outcome` which nodes now need a fence for this run, and which were fenced by it.
// `complete` says that the run reached its final statistics.
void note_fences(const StageStatus& stage, bool complete, StageOutcome& outcome);

}  // namespace clusterctl::job
