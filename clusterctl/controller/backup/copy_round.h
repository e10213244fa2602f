// One round of BackupKeeper: it backs up the controller, copies that set, and deletes old copies.
// It takes long and opens its own Edits. Only the keeper's thread calls it.
#pragma once

#include <stop_token>

#include "backup/destination.h"
#include "controller/backup/keeper.h"

namespace clusterctl::controller {

// Stores the outcome in the policy's progress, and returns false if a step has failed. `there` is
// the destination of `policy`, or null. A new set is always read back, and with `reads` an old
// one too.
bool copy_backups(Core& core, const ControllerPaths& paths, const fleet::BackupPolicy& policy,
                  backup::Destination* there, bool reads, const std::stop_token& stop);

}  // namespace clusterctl::controller
