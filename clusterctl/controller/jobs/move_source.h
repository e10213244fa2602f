// Finds the node from which a service is moved, by the daemon's last look. Pure; any thread.
#pragma once

#include "fleet/looked.h"
#include "plan/plan.h"

namespace clusterctl::controller {

// Returns the request of a move with its `from`. The run checks that the data is really there.
Result<plan::Request> with_source_of_move(const fleet::Snapshot& fleet, const fleet::Looked& looked,
                                          plan::Request request);

}  // namespace clusterctl::controller
