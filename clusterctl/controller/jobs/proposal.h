// Commits one step of a running job, together with its changes to the nodes.
#pragma once

#include "base/error.h"
#include "controller/state/edit.h"
#include "job/environment.h"

namespace clusterctl::controller {

// Keeps a cancel, pause or timeout that was stored after the stepper last read its job.
Status commit_proposal(Edit& edit, const job::Proposal& proposal);

}  // namespace clusterctl::controller
