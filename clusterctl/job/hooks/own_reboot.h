// Lets a job go on after it has rebooted the machine of its only controller. Pure; any thread.
#pragma once

#include <string>

#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

// Returns true if the stage reboots one of its targets by a command on the node.
bool orders_reboot(const plan::Stage& stage);
// Returns true if the stage reboots the machine that this controller runs on.
bool reboots_own_machine(const plan::Stage& stage, const fleet::Snapshot& fleet);

// Ends the stage whose run the reboot has killed, and inserts the stage `boot` after it, which does
// the rest of its work. This invalidates references to the job's stages.
void go_on_after_own_reboot(Job& job, StageStatus& stage, Time now);

}  // namespace clusterctl::job
