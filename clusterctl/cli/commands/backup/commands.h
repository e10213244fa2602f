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
CommandPtr make_workload_restore(const JobKind& kind);
std::string after_workload_restore(Session& session, const Json& job,
                                   const std::vector<std::string>& nodes);

std::string after_volume_tidying(Session& session, const Json& job,
                                 const std::vector<std::string>& nodes);

// Returns a text such as "1d".
std::string backup_interval_text(int64_t seconds);

// Returns the time that the id of a backup holds, in RFC 3339.
std::string time_of_backup(const std::string& id);

// Refuses to write an archive to a terminal, or together with JSON or YAML.
Status check_archive_output(const Session& session);

// Downloads the archive of `backup` into a new file of mode 0600, and returns its path. `target`
// is a file, a folder, empty for the current folder, or "-" for standard output.
Result<std::string> fetch_backup_archive(Session& session, const Json& backup,
                                         const std::string& target);
// Works like that for the controller's backup. A folder also gets the cluster's backups that belong
// to it, and keeps the files that it has already. Returns {id, path} for each file.
Result<Json> fetch_backup_set(Session& session, const Json& backup, const std::string& target);

// Shows the answer to the check of a backup, and fails unless it says that all is well.
Status report_backup_check(Session& session, const Json& answer);

// Has the daemon back up the controller and copy the backups, and waits for the outcome.
Result<int> copy_backups_now(Session& session, bool take_over);
// Has the daemon download a backup from the destination if it has no good file of it.
Status retrieve_if_lost(Session& session, const std::string& ref);

}  // namespace clusterctl::cli
