// Reads what runs report about losses: the facts of survey.yml, and the warnings of a drain.
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "ansible/events.h"
#include "job/job.h"
#include "plan/rules/losses.h"

namespace clusterctl::job {

// `hosts` are the names of the run's targets, and `peer` is the one that predicted the drains.
plan::Survey read_survey(const ansible::RunResult& result, const std::vector<std::string>& hosts,
                         const std::string& peer);

// Adds the `warnings` of a fact to the job, unless it has them already. `node` is their default.
void add_task_warnings(Job& job, const Json& report, const std::string& node);
// Does that for each target of a stage that has set the availability.
void record_drain_warnings(Job& job, const StageStatus& stage, const ansible::RunResult& result);

// Returns true if the playbook refused the work before it changed the node, which is then as
// healthy as it was.
bool was_refused(const NodeOutcome& node);

}  // namespace clusterctl::job
