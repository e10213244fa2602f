// Refusals that are a job's doing, told as that: which job, and what to do about it. Pure; any
// thread.
#pragma once

#include <string>

#include "base/error.h"
#include "controller/change.h"

namespace clusterctl::controller {

// How this job, which has not ended, comes to its end.
std::string until_over(const job::Job& job);

// What a node does not allow while a job puts it into service or takes it out names the job.
Error naming_jobs(Error refusal, const State& now);

}  // namespace clusterctl::controller
