// Refuses machines whose hardware, as `check` found it, does not fit their services.
// Examples are too little memory, or images on a blade's own disk. Pure; any thread.
#pragma once

#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Adds a failure for each such node to the outcome of `check`, before anything is changed.
void refuse_machines(const Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                     const catalog::Catalog& catalog, StageOutcome& outcome);

// Judges the failure domains again after `check`, which may have read the first chassis serials.
void renew_chassis_warning(Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                           const catalog::Catalog& catalog);

}  // namespace clusterctl::job
