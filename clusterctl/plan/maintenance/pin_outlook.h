// Completes the plans that touch pins with what the daemon's last look says of the services' data.
// A look may be out of date, so only a preview is refused here; a job asks the nodes itself.
// Pure; any thread.
#pragma once

#include "fleet/looked.h"
#include "plan/context.h"

namespace clusterctl::plan {

Status foresee_pin(const Context& context, const fleet::Looked& looked, Time now, Plan& plan);
Status foresee_empty_start(const Context& context, const fleet::Looked& looked, Time now,
                           Plan& plan);
// Names the copy that a restore replaces.
Status foresee_replaced_copy(const Context& context, const fleet::Looked& looked, Time now,
                             Plan& plan);
// Names the services that only guards keep with their data.
Status foresee_lost_guards(const Context& context, const fleet::Looked& looked, Time now,
                           Plan& plan);

}  // namespace clusterctl::plan
