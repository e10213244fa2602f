// Says what helps against each cause that a service reports (fleet/service_causes.h).
// A cause without a row in causes.cpp gets the remedies of its check. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "health/checks.h"

namespace clusterctl::health {

// Gives a finding about an unhealthy service the advice and the remedies of its cause. It becomes
// one of DataLost if no other member has the data. The finding's `item` names the service.
void explain_cause(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                   const std::vector<fleet::View>& views, std::string cause, Finding& finding);

// Returns a finding like `lost_majority` for each known cause on its node, so that the row of the
// majority names those causes and offers their remedies.
Findings causes_of_loss(const Finding& lost_majority, const Findings& so_far);

}  // namespace clusterctl::health
