// Turns a stored plan into changes of nodes, globals and secrets, and into queued jobs.
#pragma once

#include <map>
#include <string>

#include "base/error.h"
#include "controller/state/change.h"
#include "controller/state/core.h"
#include "controller/state/edit.h"
#include "controller/state/stored_plan.h"
#include "plan/apply/difference.h"

namespace clusterctl::controller {

// Compares the desired state with the fleet. `new_ids` holds the ids of new nodes, by name.
Result<plan::Difference> difference_to(const Core& core, const State& now,
                                       const plan::DesiredFleet& wanted,
                                       const std::map<std::string, std::string>& new_ids);

// Returns a line such as "add 2 nodes; 1 global".
std::string difference_title(const plan::Difference& d);

// Adds the changes of nodes and globals to the edit, which already holds their new secrets.
void put_record_changes(Edit& edit, const plan::Difference& d);

// Returns the confirmation that covers all steps, once plan::foresee has seen them.
std::string confirmation_of_steps(const Core& core, const plan::Difference& d, bool looked);

// Plans the stored plan's jobs again, and refuses them if its confirmation no longer covers them.
// This may take a survey, so the caller must not hold an Edit.
Status check_plan_covered(Core& core, const StoredPlan& stored);

// Adds everything that the plan does to the edit, and the ids of its jobs to `stored`.
Status put_plan_changes(Edit& edit, StoredPlan& stored, const std::string& initiator);

}  // namespace clusterctl::controller
