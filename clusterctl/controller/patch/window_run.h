// Takes the open patch window one step further: it starts the next job, waits, or ends the window.
#pragma once

#include "controller/health/health.h"
#include "controller/state/edit.h"
#include "fleet/patch_policy.h"

namespace clusterctl::controller {

// Returns true while the window has nothing to do but to wait for its job.
bool awaits_job(const State& state, const fleet::PatchRun& run, Time now);

// No job starts while `health` is null. The caller commits the policy together with the new job,
// so no restart or takeover can start that job twice.
void advance_window(Edit& edit, fleet::PatchPolicy& policy, const Assessment* health);

}  // namespace clusterctl::controller
