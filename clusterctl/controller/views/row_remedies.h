// Gives a row of the cluster's health its remedies, as commands and as requests or actions.
// Pure; any thread.
#pragma once

#include "base/json.h"
#include "controller/views/remedies.h"
#include "controller/views/remedy_marks.h"
#include "health/report.h"

namespace clusterctl::controller {

// Returns a list of HealthRemedy (openapi.json), the best first. It is never empty.
Json remedies_of_row(const health::Row& row, const Remedies& remedies,
                     const FailedRemedies& failed);

}  // namespace clusterctl::controller
