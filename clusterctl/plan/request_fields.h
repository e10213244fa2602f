// Checks that the fields of a request are consistent and that its kind accepts each of them.
// Internal to this room; pure.
#pragma once

#include "fleet/problems.h"
#include "plan/plan.h"

namespace clusterctl::plan {

void check_request_fields(fleet::Problems& problems, const Request& request);

}  // namespace clusterctl::plan
