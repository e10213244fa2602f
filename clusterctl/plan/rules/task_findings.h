// Turns what a survey has found out about tasks into a plan's table, warnings and refusals.
// Internal to this room; pure.
#pragma once

#include <vector>

#include "plan/rules/losses.h"

namespace clusterctl::plan {

struct TaskVerdict {
  std::vector<Problem> refusals, warnings;
};

// Judges the tasks that new labels or roles would displace.
TaskVerdict judge_displaced(const Survey& survey);

// Also fills Plan::services. `more_room` says that tasks may have further nodes to go to by then.
TaskVerdict judge_tasks(const fleet::Snapshot& snapshot, const Request& request,
                        const Survey& survey, bool more_room, Plan& plan);

}  // namespace clusterctl::plan
