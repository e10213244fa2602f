// The controller's part in the rotation of its SSH key. stage_hooks.h says when these run.
#pragma once

#include "controller/jobs/stage_hooks.h"

namespace clusterctl::controller {

// Refuses a rotation that could lock the controller out, and says what becomes of the old key.
Status preview_ssh_rotation(const Core& core, const State& now, plan::Plan& plan);
// Makes the new key if the stage begins a rotation, and returns clusterctl_ssh_rotation.
Result<Json> prepare_ssh_rotation(Core& core, const job::Job& job, const job::StageStatus& stage);

}  // namespace clusterctl::controller
