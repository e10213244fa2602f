// Looks whether the repositories of the volumes' backups are still at the destination.
// It takes long, so the caller must not hold an Edit.
#pragma once

#include <stop_token>

#include "backup/destination.h"
#include "controller/state/core.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

// Marks the backups of a repository that is gone. Returns false if the destination has failed.
bool watch_volume_repositories(Core& core, backup::Destination& there,
                               const fleet::BackupDestination& to, const std::stop_token& stop);

}  // namespace clusterctl::controller
