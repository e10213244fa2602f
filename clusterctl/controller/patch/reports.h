// Ends a patch window: it stores the result and adds the window's one event.
#pragma once

#include <string>

#include "controller/state/edit.h"
#include "fleet/looked.h"
#include "fleet/patch_policy.h"

namespace clusterctl::controller {

// Turns PatchPolicy::run into a report. The caller commits the policy.
void close_window(Edit& edit, fleet::PatchPolicy& policy, fleet::PatchResult result,
                  fleet::PatchObstacle why, const fleet::Looked* looked = nullptr);

// Returns true if the window has been opened before, which a clock that was set back must not hide.
bool was_opened(const fleet::PatchPolicy& policy, const fleet::PatchWindow& window);

}  // namespace clusterctl::controller
