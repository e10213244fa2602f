// The folder of backups holds the archives, and below `.work` the plaintext that jobs work on.
// The store has a record for each archive. Any thread may call these functions.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "controller/state/core.h"
#include "controller/state/edit.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

fs::path backup_path(const Core& core, const fleet::Backup& backup);
fs::path backup_work_dir(const Core& core, const std::string& job_id);
void remove_backup_work(const Core& core, const std::string& job_id);
// Removes the plaintext and partial files of a killed daemon, except those of unfinished jobs.
void sweep_backup_work(const Core& core);

// Fails unless the disk has room for `bytes` and for the store to go on working.
Status check_backup_space(const Core& core, uint64_t bytes);

// Sets the size and time of the record from its file. Returns false if that is not there.
bool stat_backup(const Core& core, fleet::Backup& backup);

// Brings the records into line with the files: it marks those that are missing or changed, and adds
// the archives that somebody has copied there. The result is right even if it cannot be stored.
std::shared_ptr<const fleet::Snapshot> scan_backups(Edit& edit);
std::shared_ptr<const fleet::Snapshot> scan_backups(Core& core);

}  // namespace clusterctl::controller
