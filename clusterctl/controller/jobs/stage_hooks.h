// The table of stages in which the controller has a part of its own, such as packing a backup.
// A hook runs in the job's thread and without an Edit, so it may take long and open one itself. A
// daemon that was killed meanwhile runs it again, so a second call must do no harm.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/json.h"
#include "job/job.h"

namespace clusterctl::controller {

class Core;
struct State;

// An error from either function fails the stage and stops the job.
struct StageHook {
  std::string_view stage = {};
  // Runs before the stage, and returns further variables for its run.
  Result<Json> (*before)(Core&, const job::Job&, const job::StageStatus&) = nullptr;
  // Runs after the stage has succeeded, and before that is stored.
  Status (*after)(Core&, const job::Job&, const job::StageStatus&) = nullptr;
  // Runs under the controller's lock when a request is planned. It adds notes to a plan with this
  // stage, or refuses the request.
  Status (*preview)(const Core&, const State&, plan::Plan&) = nullptr;
};

// Returns a row without functions if the stage has no hook.
const StageHook& hook_of(std::string_view stage);

}  // namespace clusterctl::controller
