// The source of `restore` when it names the destination of a schedule instead of a file.
// Single-threaded.
#pragma once

#include <memory>
#include <string>

#include "backup/backup.h"
#include "backup/new_paths.h"
#include "backup/stored_backups.h"
#include "cli/command.h"
#include "cli/commands/backup/destination_options.h"

namespace clusterctl::cli {

class RestoreSource {
 public:
  void add_to(Options& options);
  bool has_options() const;
  bool is_open() const { return there_ != nullptr; }
  bool only_lists() const { return list_; }

  // Finds the backups at `url`, which is a URL or an absolute path. The other calls need that.
  Status open(Session& session, const std::string& url);
  void list(Session& session) const;
  // Downloads the controller's backup to a temporary file, and lets `request` fetch the others.
  Status prepare(backup::RestoreRequest& request);
  // Warns if the place holds a newer backup of the cluster's data than those that were fetched.
  void warn_of_newer_data(Session& session, const backup::Restored& restored) const;
  // Makes the error name the file at the destination instead of the temporary one.
  void explain(Error& error) const;

 private:
  S3Options s3_;
  std::string wanted_, url_;
  bool list_ = false, controller_only_ = false;
  std::unique_ptr<backup::Destination> there_;
  backup::StoredBackups stored_;
  backup::NewPaths temporary_;
  fs::path scratch_;
};

}  // namespace clusterctl::cli
