// Reconstructs the desired state of an earlier revision, so that a plan can return to it.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "controller/state/caller.h"
#include "controller/state/change.h"
#include "controller/state/core.h"
#include "plan/apply/difference.h"

namespace clusterctl::controller {

// Returns the desired state right after revision `number`. It takes the lock to read the store.
Result<plan::DesiredFleet> desired_state_at(Core& core, const State& now, uint64_t number,
                                            const Caller& caller);

}  // namespace clusterctl::controller
