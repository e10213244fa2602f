// Keeps the times in which the roles have seen a service or a plain container down.
// Pure; any thread.
#pragma once

#include "ansible/events.h"
#include "job/job.h"

namespace clusterctl::job {

// Adds a downtime, or joins it with an earlier report of the same one.
void add_downtime(std::vector<Downtime>& downtimes, const Downtime& reported);

// Keeps the downtimes of an ended run, and marks the nodes for which the list is complete.
void record_downtimes(Job& job, const StageStatus& stage, const ansible::RunResult& result);

}  // namespace clusterctl::job
