// Names the controller's keys for a release, and ends its schedules with the last node.
// These are hooks of controller/jobs/stage_hooks.h, which says in which threads they run.
#pragma once

#include "controller/jobs/stage_hooks.h"

namespace clusterctl::controller {

Result<Json> name_own_keys(Core& core, const job::Job& job, const job::StageStatus& stage);
Status preview_release(const Core& core, const State& now, plan::Plan& plan);
void end_schedules_after_release(Edit& edit, const job::Proposal& proposal);

}  // namespace clusterctl::controller
