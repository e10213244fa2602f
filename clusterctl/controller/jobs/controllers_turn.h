// Keeps a group of controllers working while a job reboots their machines.
// The leader steps down first, and the next machine waits until the controller on the previous one
// is back. It may ask the group, so the caller holds no Edit.
#pragma once

#include <chrono>
#include <string>

#include "controller/state/settings.h"
#include "fleet/snapshot.h"
#include "plan/plan.h"

namespace clusterctl::controller {

// After this time the reboot goes ahead anyway, since a new leader resumes the job.
inline constexpr std::chrono::minutes kControllersPatience{2};

// Returns what the stage has to wait for, or "".
std::string awaited_of_controllers(const Settings& settings, const fleet::Snapshot& fleet,
                                   const plan::Stage& stage);

}  // namespace clusterctl::controller
