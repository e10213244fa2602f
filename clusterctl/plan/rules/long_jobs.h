// Lets rolling work last for days.
// Such work leaves out dead nodes, estimates its time, and notices when other jobs have changed
// what its batches were planned on. Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

// The code of the warning about a node that a job does not work on.
inline constexpr const char* kLeftOut = "left_out";
// The key of NodeWork::basis under which the managers as a whole stand.
inline constexpr const char* kBasisOfManagers = "managers";

// Returns true if the request leaves out nodes that do not answer, instead of being refused.
bool skips_dead(const Request& request);
Problem left_out_as_dead(const Request& request, const Node& node);
// Removes such nodes from the targets and warns of each, unless none would remain.
void leave_out_dead(const Request& request, NodeList& targets, std::vector<Problem>& warnings);
// Returns the ids of the dead workers that do not count towards the request's budget. They all
// count if they are more than one, and more than a tenth of the workers.
std::set<std::string> spared_by_budget(const fleet::Snapshot& snapshot, const Request& request,
                                       const WorkerState& workers);

// Returns a digest of what the batch of a node depends on. `key` is its id, or kBasisOfManagers.
std::string basis_of(const Context& context, const std::string& key);
// Fills NodeWork::basis if the plan's kind holds only its current batch.
void note_basis(const Context& context, Plan& plan);

// Sets Plan::estimate for work in batches, and notes it with the option that shortens it.
void estimate_time(const Context& context, Plan& plan);

}  // namespace clusterctl::plan
