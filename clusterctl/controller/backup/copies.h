// These functions answer clients that ask about the destination of backups or work on it.
// Some of them contact it, so the caller must not hold an Edit. Any thread.
#pragma once

#include <functional>
#include <string>

#include "backup/destination.h"
#include "controller/state/caller.h"
#include "controller/state/core.h"
#include "controller/state/edit.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

// Returns the stored secret key of the destination, or "".
std::string destination_secret(const State& state);
backup::DestinationSettings destination_settings(const Core& core,
                                                 const fleet::BackupDestination& to,
                                                 const std::string& secret);

std::unexpected<Error> no_key_for_copies();
std::string describe_bad_copy(const std::string& file, const fleet::BackupDestination& to);

// Stores a change of the progress. It refuses if the destination is no longer `to`.
using ProgressChange = std::function<void(fleet::CopyProgress&, Change&)>;
Status update_copy_progress(Core& core, const fleet::BackupDestination& to,
                            const ProgressChange& change);

// Keeps a restored controller from writing to the destination, until ask_for_copy() is called.
void hold_copies_after_restore(Edit& edit);

Status put_text(const Core& core, backup::Destination& there, const std::string& name,
                const std::string& text);

// Makes the cluster's folder there, and writes, lists, reads and deletes a small file in it.
Status try_destination(const Core& core, const fleet::BackupPolicy& policy,
                       const std::string& secret);

// Returns where the controller's backup of this set lies on the controller.
fs::path controller_backup_path(const Core& core, const std::string& id);

// Asks for a new backup of the controller and for its copy. BackupKeeper does the work.
// With `take_over`, it writes even if the newest set there is that of another controller.
Status ask_for_copy(Core& core, bool take_over, const Caller& caller);

// Replaces the file of a backup with its copy from the destination. A backup that only the
// destination has is imported.
Result<fleet::Backup> retrieve_backup(Core& core, const std::string& ref, const Caller& caller);

}  // namespace clusterctl::controller
