// The controller's side of the gate, by which a node serves only the newest controller.
// docs/dev/run-contract.md has the rule, and playbooks/shell_plugins applies it. Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "fleet/snapshot.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// The code of the gate's refusal.
inline constexpr const char* kOtherController = "other_controller";

// Returns the variable clusterctl_gate of a host: "MODE TERM HOLDER CONTROLLER ASKED". `newcomer`
// says that the job is about to take the machine into the cluster.
std::string gate_pass(const fleet::Cluster& cluster, const Job& job, const StageStatus& stage,
                      const fleet::Node& node, bool newcomer);

// Returns true if the node failed because it, or the manager that acted for it, serves another
// controller. Nothing is undone there.
inline bool was_shut_out(const NodeOutcome& node) {
  return node.code == kOtherController;
}

// Gives the condition Superseded to each node that has refused the run. Returns the first refusal.
std::optional<Problem> note_refusals(const Job& job, const EndedRun& run, StageOutcome& outcome);

}  // namespace clusterctl::job
