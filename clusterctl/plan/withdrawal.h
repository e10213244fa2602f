// Builds the stages that take nodes out of load balancers before work on them, and put them back.
// They open the door `handover` of services marked `withdraws`. Internal to this room; pure.
#pragma once

#include <optional>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns those of the nodes that answer and have such a service.
NodeList withdrawing(const Context& context, const NodeList& nodes);

// These return nothing if no node is among withdrawing().
std::optional<Stage> withdraw_stage(const Context& context, const NodeList& nodes);
std::optional<Stage> reenter_stage(const Context& context, const NodeList& nodes);

}  // namespace clusterctl::plan
