// These rules tell whether a backup is encrypted with the key that the operator has now.
// The name of a key reveals nothing about it. Pure; any thread.
#pragma once

#include <string>

#include "fleet/backup/backups.h"

namespace clusterctl::fleet {

// The name of a key that the policy has never had, such as a passphrase that was given to one job.
inline constexpr const char* kOtherKey = "other";

// Returns the name of the key that new backups get, or "" if they are not encrypted.
std::string present_backup_key(const Snapshot& snapshot);

// Returns true if the backup should be replaced by one that `present` opens.
bool has_former_key(const Backup& backup, const std::string& present, const BackupPolicy& policy);

}  // namespace clusterctl::fleet
