// These hooks are the controller's part in the stages that back up, check or restore volumes.
// controller/jobs/stage_hooks.h says when they run.
#pragma once

#include "controller/state/core.h"
#include "job/job.h"

namespace clusterctl::controller {

// These write the private file that tells a run where the repository is and how it opens.
Result<Json> prepare_volume_backup(Core& core, const job::Job& job, const job::StageStatus& stage);
Result<Json> prepare_volume_restore(Core& core, const job::Job& job, const job::StageStatus& stage);
Result<Json> prepare_volume_tidying(Core& core, const job::Job& job, const job::StageStatus& stage);
// Removes that file.
Status close_volume_folder(Core& core, const job::Job& job, const job::StageStatus& stage);
// Stores the catalog that the run has written, and fails if a service was not saved or a
// backup has proved lost.
Status store_volume_catalog(Core& core, const job::Job& job, const job::StageStatus& stage);

// Records at the end of a job which backups have failed or have proved damaged, and asks for a
// backup of the controller that has the new catalog.
void note_volume_results(Edit& edit, const job::Job& job);

}  // namespace clusterctl::controller
