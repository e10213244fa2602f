// These hooks are the controller's part in the stages that save or restore the cluster's data.
// controller/jobs/stage_hooks.h says when they run.
#pragma once

#include "controller/jobs/job_retention.h"
#include "controller/state/core.h"
#include "job/job.h"

namespace clusterctl::controller {

// Makes the private folder into which the doors write.
Result<Json> prepare_backup_folder(Core& core, const job::Job& job, const job::StageStatus& stage);
// Packs that folder after the last stage that writes into it. The archive has the id of that run.
Status pack_backup_folder(Core& core, const job::Job& job, const job::StageStatus& stage);
// Unpacks Request::from_backup into a private folder, which lasts until the job ends.
Result<Json> unpack_backup_folder(Core& core, const job::Job& job, const job::StageStatus& stage);

// Adds the event for a job that ends without the backup that it has tried to make.
void note_failed_backup(Edit& edit, const job::Job& job);

}  // namespace clusterctl::controller
