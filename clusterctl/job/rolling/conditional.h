// Decides on which nodes a stage with a condition runs (plan::Stage::only_if). Pure; any thread.
#pragma once

#include <string>

#include "job/job.h"

namespace clusterctl::job {

// Returns true if the stage has no condition, or the node's latest report meets it. An observation
// runs on the managers, so it asks whether any node of its batch does.
bool meets_condition(const Job& job, const plan::Stage& stage, const std::string& node);

// A node that the continued job has left in the middle of its reboot reports that nothing is due,
// and would stay drained. This makes its reports meet all conditions, so that it goes through all
// stages again.
void repeat_unfinished_reboots(const Job& job, StageStatus& stage, const fleet::Snapshot& fleet);

}  // namespace clusterctl::job
