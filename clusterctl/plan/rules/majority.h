// These checks tell at once that work cannot be done because the scheduler has lost its majority.
// They are pure, and are used only during the planning call.
#pragma once

#include <optional>
#include <string>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns true if a manager runs, but too few others do for the scheduler to accept changes.
bool waits_for_majority(const Context& context);
// Explains why none of `managers` can be asked. `silent` is the message if none of them runs.
Problem no_usable_manager(const Context& context, const NodeList& managers, std::string silent);
// Refuses a plan that drains, pauses or activates a node without the majority. Plans that may
// restore the majority first are never refused.
std::optional<Problem> check_scheduling(const Context& context, const Plan& plan);
// Warns that nodes cannot be verified as members without the majority.
void warn_of_lost_majority(const Context& context, Plan& plan);

}  // namespace clusterctl::plan
