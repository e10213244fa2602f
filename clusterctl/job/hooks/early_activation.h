// Lets the run that verifies a drained node activate it, if services are down until then.
// The run does so once the engine, the mounts, the data and the network are sound. A fault that it
// finds later stops the job, and leaves the node active. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "job/environment.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Returns true if a service is down until a drained node of this stage's batch is back.
bool keeps_service_waiting(const Job& job, const StageStatus& stage);

// Returns the variables that name those nodes, for a stage that restarts or verifies them.
Json variables_of_early_activation(const JobEnvironment& environment, const Job& job,
                                   const StageStatus& stage);

// Records the nodes that the run has activated, in the job and in `outcome`.
void record_early_activation(Job& job, const EndedRun& run, StageOutcome& outcome);

// Returns true if a verification of this job has activated the node.
bool was_activated_early(const Job& job, const std::string& node);

// Warns of the nodes that run tasks although the job's end leaves them in maintenance.
void warn_of_active_maintenance(Job& job, const fleet::Snapshot& fleet,
                                const std::vector<NodeChange>& changes);

}  // namespace clusterctl::job
