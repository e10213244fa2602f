// Recognises the nodes whose services would not start again while they are drained.
// Internal to this room; used only during the planning call.
#pragma once

#include <optional>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns a warning if the node must stay undrained through a restart of its engine.
std::optional<Problem> stays_undrained(const Context& context, const Node& node);

// Returns a warning if such a node is or will be drained, and its engine may restart.
std::optional<Problem> needs_start_by_update(const Context& context, const Node& node);

}  // namespace clusterctl::plan
