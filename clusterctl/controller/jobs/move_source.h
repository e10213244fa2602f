// Finds a request's service, and the node from which it is moved, by the daemon's last look.
// Pure; any thread.
#pragma once

#include "fleet/looked.h"
#include "plan/plan.h"

namespace clusterctl::controller {

// Fails with "no_such_workload" if the look has listed all services, and this is none of them.
Status check_workload_seen(const fleet::Looked& looked, const std::string& service);

// Returns the request of a move with its `from`. The run checks that the data is really there.
Result<plan::Request> with_source_of_move(const fleet::Snapshot& fleet, const fleet::Looked& looked,
                                          plan::Request request);

}  // namespace clusterctl::controller
