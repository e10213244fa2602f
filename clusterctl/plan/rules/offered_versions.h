// Refuses an upgrade to a version that the nodes' repositories do not have. Pure; any thread.
// The recorded package lists may be old, so only a survey's answer refuses.
#pragma once

#include "plan/rules/losses.h"
#include "plan/rules/task_findings.h"

namespace clusterctl::plan {

// Asks the first targets whose recorded lists lack the version. A request with `look` also asks
// those that have not told their lists.
void add_upgraded_nodes(const fleet::Snapshot& snapshot, const Request& request, const Plan& plan,
                        Questions& questions);

// `survey` is null if nobody has looked.
TaskVerdict judge_offers(const fleet::Snapshot& snapshot, const Request& request,
                         const Survey* survey, const Plan& plan);

}  // namespace clusterctl::plan
