// Changes the policy for backups. It opens its own Edit. Any thread may call it.
#pragma once

#include "controller/state/caller.h"
#include "controller/state/core.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

// Returns the policy after the change. A destination that the patch sets is tried first. A dry run
// only lists it.
Result<fleet::BackupPolicy> change_backup_policy(Core& core, const Json& patch, bool dry_run,
                                                 const Caller& caller);

}  // namespace clusterctl::controller
