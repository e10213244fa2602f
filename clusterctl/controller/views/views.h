// The JSON view of the whole fleet for the status overview. The function is pure.
#pragma once

#include "base/json.h"
#include "catalog/catalog.h"
#include "controller/state/change.h"

namespace clusterctl::controller {

// The costly lists of the status. Those that are not wanted stay empty.
struct StatusParts {
  bool problems = true, failed_jobs = true, running_jobs = true;
};
// Returns the body of GET /v1/status.
Json status_view(const State& state, const catalog::Catalog& catalog, Time now,
                 const StatusParts& parts);

}  // namespace clusterctl::controller
