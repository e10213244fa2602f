// Shows the patch policy as JSON (PatchPolicy in openapi.json).
// Any thread may call it, but not with an Edit.
#pragma once

#include "controller/health/health.h"
#include "fleet/patch_policy.h"

namespace clusterctl::controller {

Json patch_policy_view(const Core& core, const fleet::PatchPolicy& policy);

// Returns what would refuse the next window if the cluster stayed as it is. With `look`, it asks
// the nodes what their reboots would do to the services, which takes seconds.
Json patch_policy_preview(Core& core, const Health& health, const fleet::PatchPolicy& policy,
                          bool look);

}  // namespace clusterctl::controller
