// Tells in a plan which packages a patch installs, and which tasks new labels displace.
// Internal to this room; pure.
#pragma once

#include "plan/losses.h"

namespace clusterctl::plan {

void note_changes(const fleet::Snapshot& snapshot, const Survey& survey, Plan& plan);

}  // namespace clusterctl::plan
