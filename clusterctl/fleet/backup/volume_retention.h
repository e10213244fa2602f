// Says which backups of volumes stay. docs/volume-backup.md states the rule. Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "fleet/backup/volumes.h"

namespace clusterctl::fleet {

// Returns the keys of the backups that the policy no longer keeps. It passes over those that were
// never read back, which the runs remove by themselves.
std::set<std::string> expired_volume_backups(const VolumeCatalog& catalog,
                                             const BackupPolicy& policy);

// A backup that goes once the run has saved each of `needs` with at least so many bytes.
struct VolumeExpiry {
  const VolumeBackup* backup = nullptr;
  std::vector<SavedVolume> needs;
};
// Returns what a backup of these services at `now` lets expire, the newest first.
std::vector<VolumeExpiry> foresee_volume_expiry(const VolumeCatalog& catalog,
                                                const BackupPolicy& policy,
                                                const std::vector<std::string>& services,
                                                BackupCause cause, Time now);

}  // namespace clusterctl::fleet
