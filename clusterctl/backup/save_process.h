// Lets the daemon back up its own state, in a child process. Any thread.
// A process loses SQLite's lock as soon as it closes any descriptor of the store's file, so the
// daemon must not read that file itself.
#pragma once

#include <stop_token>

#include "backup/backup.h"

namespace clusterctl::backup {

// Runs `program run-backup` and waits for it. The request reaches it through a descriptor.
Status save_in_child(const fs::path& program, const SaveRequest& request,
                     const std::stop_token& stop);

// Implements `clusterctl run-backup`, and returns its exit code.
int run_backup_child(RecordCheck check_records);

}  // namespace clusterctl::backup
