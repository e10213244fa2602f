// Reads the summary of a job. Pure; any thread.
#pragma once

#include "base/json.h"
#include "cli/views/fitted_text.h"

namespace clusterctl::cli {

// Adds the sentences on packages, reboots and downtimes. `lead` stands before the first.
void add_job_summary(FittedText& out, const Json& job, std::string lead = "");

// Adds each package with both versions, below the nodes that have had that change.
void add_package_changes(FittedText& out, const Json& job);

// Returns the job's warnings without those that its summary has dropped, such as forecasts.
Json current_warnings(const Json& job);

}  // namespace clusterctl::cli
