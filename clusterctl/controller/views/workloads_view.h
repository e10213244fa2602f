// JSON views of the scheduler's workloads (openapi.json). The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "controller/health/health.h"

namespace clusterctl::controller {

// These return the bodies of GET /v1/workloads and /v1/workloads/tasks, before paging.
Json workloads_view(const fleet::Snapshot& fleet, const fleet::Looked& looked, Time now);
// `node` may be null and `service` empty. Fails with kNotFound "no_such_workload".
Result<Json> tasks_view(const fleet::Snapshot& fleet, const fleet::Looked& looked, Time now,
                        const fleet::Node* node, const std::string& service);

// Returns the override files with the pins of these services and stacks, or else of all.
Result<Json> pins_view(const fleet::Looked& looked, Time now, const std::vector<std::string>& names,
                       const std::string& version);

}  // namespace clusterctl::controller
