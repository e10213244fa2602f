// Judges a plan by the catalog's table of engines with known faults. Pure; any thread.
// Only a loss of data refuses a plan, and no upgrade from a faulty version is refused.
#pragma once

#include <optional>

#include "plan/context.h"

namespace clusterctl::plan {

// Warns of the faults that the plan brings to a node, and returns one that would lose data.
std::optional<Problem> judge_engine_faults(const Context& context, Plan& plan);

}  // namespace clusterctl::plan
