// This function stores what a job has learnt from BMCs: their machines, and the power of nodes.
#pragma once

#include "controller/state/edit.h"
#include "job/environment.h"

namespace clusterctl::controller {

void put_bmc_results(Edit& edit, const job::Proposal& proposal);

}  // namespace clusterctl::controller
