// This function keeps status.machine of every node in step with the scans and the identities.
// It is part of each commit, so no caller can forget it. The caller holds the controller's lock.
#pragma once

#include "controller/state/change.h"

namespace clusterctl::controller {

// Adds the nodes whose machine differs after `change` to it. `is_first` is for the first commit
// after a start, since an earlier release may have matched by other rules.
void match_machines(const State& before, Change& change, bool is_first);

}  // namespace clusterctl::controller
