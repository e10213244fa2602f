// The table of stages in which the controller has a part of its own, such as packing a backup.
// A hook runs in the job's thread and without an Edit, so it may take long and open one itself. A
// daemon that was killed meanwhile runs it again, so a second call must do no harm.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/json.h"
#include "job/environment.h"
#include "job/job.h"

namespace clusterctl::controller {

class Core;
class Edit;
struct State;

// An error from either function fails the stage and stops the job.
struct StageHook {
  std::string_view stage = {};
  // Runs before the stage, and returns further variables for its run. It also runs for the survey
  // of a stage that `previews`.
  Result<Json> (*before)(Core&, const job::Job&, const job::StageStatus&) = nullptr;
  // Runs after the stage has succeeded, and before that is stored.
  Status (*after)(Core&, const job::Job&, const job::StageStatus&) = nullptr;
  // Runs under the controller's lock when a request is planned. It adds notes to a plan with this
  // stage, or refuses the request.
  Status (*preview)(const Core&, const State&, plan::Plan&) = nullptr;
};

// Returns a row without functions if the stage has no hook.
const StageHook& hook_of(std::string_view stage);

// A feature's part in each proposal of a stepper, whatever its stage. The columns run in this
// order.
struct ProposalHook {
  // Runs without the lock if the job ends, and so before anybody sees that it has ended.
  void (*at_end)(const Core&, const std::string& job_id) = nullptr;
  // These add to the proposal's commit, before and after the changes of its nodes.
  void (*before_nodes)(Edit&, const job::Job&) = nullptr;
  void (*after_nodes)(Edit&, const job::Proposal&) = nullptr;
};

std::span<const ProposalHook> proposal_hooks();

}  // namespace clusterctl::controller
