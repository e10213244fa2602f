// Follows the tasks that a job's drains have moved.
// It tells the way back what ran on a node, and spreads the services again at the end.
// Pure; any thread.
#pragma once

#include <optional>

#include "ansible/events.h"
#include "job/environment.h"
#include "job/job.h"

namespace clusterctl::job {

// Returns true if the stage's run takes tasks away from their nodes a few at a time.
bool moves_tasks(const plan::Stage& stage);
// Returns true if the run moves tasks or data. The limits of a service hold across jobs because
// only one such run goes on at a time.
bool takes_turns(const plan::Stage& stage);

// Returns true for a closing_stage(). The manager that runs it is no target of the job for that.
inline bool is_closing(const plan::Stage& stage) {
  return stage.optional && type_of(stage).spreads;
}

// Keeps what an ended stage has reported about tasks, and adds its warnings to the job.
void record_moves(Job& job, StageStatus& stage, const ansible::RunResult& result);

// Returns the report of the drain or the hold that the stage `back` ends for this node. It is empty
// if there is nothing to bring back.
Json departure_of(const JobEnvironment& environment, const Job& job, const plan::Stage& back,
                  const std::string& id);

// Returns the variables that tell a run how to move tasks, and what to bring back.
Json variables_of_moves(const JobEnvironment& environment, const Job& job,
                        const StageStatus& stage);

// Returns the nodes whose load balancers the stage has to tune before it stops containers. Workers
// are among them only after a look, so that a drain does not log in to the whole fleet.
std::vector<std::string> nodes_with_untuned_ipvs(const JobEnvironment& environment, const Job& job,
                                                 const StageStatus& stage);

// Returns the stage that follows all others, if one is due. It takes back the changes of services
// that a broken run may have left, or else spreads what the job has heaped up.
std::optional<StageStatus> closing_stage(const Context& context, const Job& job);

}  // namespace clusterctl::job
