// Warns about machines whose host name a job will change.
// Pure; any thread.
#pragma once

#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

// Replaces the plan's warning after the stage `check`, since the plan only knew the host names from
// earlier checks. `fleet` must hold the results of this check.
void renew_rename_warning(Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                          const catalog::Catalog& catalog);

}  // namespace clusterctl::job
