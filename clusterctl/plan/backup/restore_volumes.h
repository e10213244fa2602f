// Plans `workload restore`, which brings back volumes from their backups. Pure; any thread.
#pragma once

#include "fleet/backup/volumes.h"
#include "fleet/looked.h"
#include "plan/plan.h"

namespace clusterctl::plan {

struct RestoredService {
  std::string service;
  const fleet::VolumeBackup* backup = nullptr;
};
// Returns the one service of the request, or without one, all whose data was last on `from`.
Result<std::vector<RestoredService>> services_to_restore(const fleet::Snapshot& snapshot,
                                                         const Request& request);

// Returns true if the backup is the service's own, or from before its stack was renamed. `seen` may
// be null.
bool is_backup_of(const fleet::Snapshot& snapshot, const fleet::Workloads* seen,
                  const fleet::VolumeBackup& backup, const std::string& service);

// Completes a request: a path returns to the node that had it, and a backup follows its volume to
// the service that has it now. `seen` may be null.
Request settle_volume_restore(const fleet::Snapshot& snapshot, const fleet::Workloads* seen,
                              Request request);

// Returns a text such as "3h02m".
std::string age_of_volumes(const fleet::VolumeBackup& backup, Time now);
// Puts what depends on the time before the other notes.
void note_restored_ages(const fleet::Snapshot& snapshot, const Request& request, Time now,
                        Plan& plan);

}  // namespace clusterctl::plan
