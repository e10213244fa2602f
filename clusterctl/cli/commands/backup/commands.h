// These functions make the commands for backups of the cluster's data. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/commands/job/kinds.h"

namespace clusterctl::cli {

CommandPtr make_cluster_backup(const JobKind& kind);
std::string after_cluster_backup(Session& session, const Json& job,
                                 const std::vector<std::string>& nodes);
CommandPtr make_cluster_backups();
CommandPtr make_cluster_backup_policy();

// Refuses to write an archive to a terminal, or together with JSON or YAML.
Status check_archive_output(const Session& session);

// Downloads the archive of `backup` into a new file of mode 0600, and returns its path. `target`
// is a file, a folder, empty for the current folder, or "-" for standard output.
Result<std::string> fetch_backup_archive(Session& session, const Json& backup,
                                         const std::string& target);
// Works like that for the controller's backup. A folder also gets the cluster's backups that belong
// to it, and keeps the files that it has already. Returns {id, path} for each file.
Result<Json> fetch_backup_set(Session& session, const Json& backup, const std::string& target);

// Has the daemon back up the controller and copy the backups, and waits for the outcome.
Result<int> copy_backups_now(Session& session);
// Has the daemon download a backup from the destination if its own file is missing or damaged.
Status retrieve_if_lost(Session& session, const std::string& ref);

}  // namespace clusterctl::cli
