// The JSON view of the cluster's health (openapi.json). The function is pure.
#pragma once

#include "base/json.h"
#include "controller/health/health.h"

namespace clusterctl::controller {

// Returns the body of GET /v1/health.
Json health_view(const Assessment& now);

}  // namespace clusterctl::controller
