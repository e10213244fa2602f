// Hides the values that an earlier release has stored in clear, and that are secrets now.
#pragma once

#include "controller/state/edit.h"

namespace clusterctl::controller {

// No node drifts by it. Returns false if it has to be called again, because a job that is under way
// would take the new form for a change.
bool hide_clear_secrets(Core& core, Edit& edit);

}  // namespace clusterctl::controller
