// These functions prepare and judge the runs that talk to BMCs (docs/dev/run-contract.md).
// The hosts of such a run are the BMCs, so it never contacts a node. Pure; any thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ansible/events.h"
#include "ansible/render.h"
#include "job/evaluate.h"

namespace clusterctl::job {

inline bool asks_bmcs(const plan::Stage& stage) {
  return !type_of(stage).bmc_action.empty();
}
inline bool is_scan(const plan::Stage& stage) {
  return type_of(stage).bmc_action == "scan";
}

// Applies plan::check_order again, since a plan ages. It fails the first node that is refused, and
// returns the problem that stops the job.
std::optional<Problem> refuse_orders(Job& job, const StageStatus& stage,
                                     const fleet::Snapshot& fleet);

// Returns the input of a run on the stage's BMCs, with their passwords.
Result<ansible::RunInput> make_bmc_input(const Context& context, const Job& job,
                                         const StageStatus& stage, const std::string& run_id);

void read_bmc_answers(const EndedRun& run, StageOutcome& outcome);

// Returns the nodes that a cycle may have switched off, which must stay in maintenance. In any
// other job power touches no node, because nothing on it would have to be cleaned.
std::vector<std::string> nodes_in_cycle(const Job& job, const EndedRun& run);

// Returns the stages that a resume leaves out because a cycle has proven the node to be off.
std::set<std::string> stages_before_power_on(const Job& job, const NodeOutcome& node);

// Warns of the machines that a cycle has switched off and not on again.
void warn_of_machines_left_off(Job& job);

// Returns what the job has done to the node's machine, such as "was switched off", or else "".
std::string power_note(const Job& job, const std::string& node);

}  // namespace clusterctl::job
