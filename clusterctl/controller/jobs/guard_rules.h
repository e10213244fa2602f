// Says when jobs need the guards of volumes, and when no run for them may start.
// controller/guards/keeper.h acts on it. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "controller/state/change.h"
#include "job/job.h"
#include "plan/stage_types.h"

namespace clusterctl::controller {

// Says how a stage limits a run of guards.yml beside it. The later value limits more.
enum class GuardLimit {
  kNone,
  kNoLeading,  // It sets or checks the availability of nodes, so the run must pause none.
  kNoRun       // It steers tasks or moves data.
};
GuardLimit limit_of(const job::Job& job, const job::StageStatus& stage);
// Returns the strictest limit of the running jobs and their runs, except for this job.
GuardLimit limit_of_jobs(const State& state, const std::string& except = "");

// Returns the column of the stage's type, or kNone if the stage only installs new nodes.
plan::Guards guards_for(const job::StageStatus& stage, const fleet::Snapshot& fleet);

// Returns true if the job pauses or activates nodes of which none is drained, and so moves no task.
bool only_pauses_or_resumes(const job::Job& job, const fleet::Snapshot& fleet);

// Returns true if the job is running or paused, and has begun a stage that needs the guards.
bool holds_guards(const job::Job& job, const fleet::Snapshot& fleet);
// Returns "on", "job" or "off", as clusterctl_guards in docs/dev/run-contract.md.
std::string guards_mode(const State& state);
// Returns the services whose data the running jobs may leave behind, sorted.
std::vector<std::string> data_left_by_jobs(const State& state);

}  // namespace clusterctl::controller
