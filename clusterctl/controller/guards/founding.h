// Turns the setting `guards` on for a new swarm, and leaves it off for an adopted one.
// It is a hook of controller/jobs/stage_hooks.h, and runs under the controller's lock.
#pragma once

#include "controller/state/edit.h"
#include "job/environment.h"

namespace clusterctl::controller {

// Acts in the commit that gives the cluster its first node. An operator's choice stays.
void choose_guards_at_founding(Edit& edit, const job::Proposal& proposal);

}  // namespace clusterctl::controller
