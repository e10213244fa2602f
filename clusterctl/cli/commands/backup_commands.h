// These functions make the commands for backups of the cluster's data. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/commands/job_kinds.h"

namespace clusterctl::cli {

CommandPtr make_cluster_backup(const JobKind& kind);
std::string after_cluster_backup(Session& session, const Json& job,
                                 const std::vector<std::string>& nodes);
CommandPtr make_cluster_backups();
CommandPtr make_cluster_backup_policy();

// Downloads the archive of `backup` into a new file of mode 0600, and returns its path. `target`
// is a file, a folder, or empty for the current folder.
Result<std::string> fetch_backup_archive(Session& session, const Json& backup,
                                         const std::string& target);

}  // namespace clusterctl::cli
