// Asks the nodes which volumes a backup would take, by a run that changes nothing and is no job.
// Any thread may call it, but not with an Edit, since it takes seconds.
#pragma once

#include <string>
#include <vector>

#include "plan/plan.h"

namespace clusterctl::controller {

class Core;

struct VolumePreview {
  std::vector<std::string> notes;  // a sentence for each volume, and for each that is left out
  std::vector<Problem> warnings;
};

// A failure is a warning. `request` may name the services.
VolumePreview preview_volumes(Core& core, const plan::Request& request);

// Asks the nodes for the copies that moves, restores and drills have left. Returns the answer of
// GET /v1/backups/old-copies.
Result<Json> find_old_copies(Core& core);

}  // namespace clusterctl::controller
