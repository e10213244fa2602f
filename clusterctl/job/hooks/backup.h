// These functions tell how the stages of a job that copy the cluster's data have fared.
// Pure; any thread.
#pragma once

#include <optional>

#include "job/job.h"
#include "job/rolling/rolling.h"

namespace clusterctl::job {

// A job with this reason has failed to back up volumes, for which none of its nodes is to blame.
inline constexpr const char* kVolumesFailed = "volumes_failed";

// Returns true if the job has a backup in its plan and has not made it.
bool owes_backup(const Job& job);

// Returns true if one of those stages has failed or was interrupted.
bool backup_has_failed(const Job& job);

// Returns true if the job backs up or restores volumes.
bool opens_repository(const Job& job);
// Returns true if a backup has done all of its work except for that on the volumes.
bool has_failed_only_in_volumes(const Job& job);

// Stops a job before such a stage if its node has failed, or if the job would stop anyway.
std::optional<Stop> stop_before_backup(const Job& job, const StageStatus& next);

// Says in the error of a job that only began with a backup that the rest was not done.
void explain_failed_backup(Job& job);

}  // namespace clusterctl::job
