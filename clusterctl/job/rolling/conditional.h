// Decides on which nodes a stage with a condition runs (plan::Stage::only_if). Pure; any thread.
#pragma once

#include <string>

#include "job/job.h"

namespace clusterctl::job {

// Returns true if the stage has no condition, or the node's latest report meets it. An observation
// runs on the managers, so it asks whether any node of its batch does.
bool meets_condition(const Job& job, const plan::Stage& stage, const std::string& node);

}  // namespace clusterctl::job
