// The controller's part in the rotations of the swarm's CA and unlock key.
// The stage `read` notes what is to be replaced and marks the nodes. The stage `renew` replaces it
// unless that has happened already, so it may be repeated. stage_hooks.h says when these run.
#pragma once

#include "controller/jobs/stage_hooks.h"

namespace clusterctl::controller {

Status begin_ca_rotation(Core& core, const job::Job& job, const job::StageStatus& stage);
Result<Json> prepare_ca_step(Core& core, const job::Job& job, const job::StageStatus& stage);

// A run hands the unlock key over in a private file, never in a report. If a killed run has left
// one, its key joins the former keys, which the door `unlock` tries.
Result<Json> prepare_unlock_step(Core& core, const job::Job& job, const job::StageStatus& stage);
Status begin_unlock_rotation(Core& core, const job::Job& job, const job::StageStatus& stage);
Status store_new_unlock_key(Core& core, const job::Job& job, const job::StageStatus& stage);

}  // namespace clusterctl::controller
