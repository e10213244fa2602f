// These functions answer clients that check, expire or remove backups.
// Each opens its own Edit. Any thread may call them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "controller/state/caller.h"
#include "controller/state/core.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

struct CheckedBackup {
  fleet::Backup backup;
  bool content_checked = false;  // It is false if no key opens the archive.
};
// Reads the whole archive and stores the verdict. Damage is a result and no error. `keys` may hold
// the variables of fleet::kBackupKeyVariables.
Result<CheckedBackup> check_backup(Core& core, const std::string& ref, const Json& keys,
                                   const Caller& caller);

// Compares the files with their digests, from the newest on, until each service has a good one.
void check_newest_backups(Core& core);

Status remove_backup(Core& core, const std::string& ref, const Caller& caller);

// Returns the ids of the removed backups. Without `keep`, the policy's number holds.
Result<std::vector<std::string>> expire_backups(Core& core, std::optional<int> keep, bool dry_run,
                                                const Caller& caller);

}  // namespace clusterctl::controller
