// These functions plan the shutdown of the whole cluster and its start. Pure; any thread.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

Result<Plan> plan_shutdown(const Context& context);
Result<Plan> plan_start(const Context& context);

}  // namespace clusterctl::plan
