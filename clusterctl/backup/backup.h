// Backup and restore of the controller's state, keys and configuration (docs/backup.md).
// Both work on local files with the caller's rights and never talk to a daemon. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "backup/age.h"
#include "backup/record_check.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/json.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::backup {

// A backup of the cluster's data that belongs to a backup of the controller, whose store has its
// record. The manifest lists these, so that a restore can fetch them.
struct ClusterArchive {
  std::string file, sha256;
  int64_t modified = 0;  // The record has this time of the file, in nanoseconds. It may be 0.
  std::vector<std::string> services = {};
};
Json cluster_archives_json(const std::vector<ClusterArchive>& archives);
// It refuses a file that could lie outside a folder.
void convert(JsonFields& f, ClusterArchive& archive);

// All paths of a request are absolute and normal, without a slash at the end.
struct SaveRequest {
  fs::path archive;    // empty: standard output
  fs::path config;     // empty: the daemon runs without a configuration
  fs::path state_dir;  // empty: the one that the configuration names, or the default
  bool logs = true;
  std::string version;
  Time now;
  AgeLock lock = {};       // empty: that of the policy for backups, if it has one
  fs::path work_dir = {};  // for the store's copy, if not the state directory
  std::vector<ClusterArchive> cluster_archives = {};
  RecordCheck check_records = nullptr;
  bool unencrypted = false;  // The key of the policy is not used.
};

struct Saved {
  fs::path state_dir;
  bool has_ssh_key = false;
  bool encrypted = false;
};

// Writes a new archive with mode 0600. It appears whole or not at all. With a `lock`, it puts
// clear text only into the state directory.
Result<Saved> save(const SaveRequest& request);

struct RestoreRequest {
  fs::path archive, config, state_dir;
  bool trial = false;
  std::function<std::string(const Json&)> to_yaml;  // for a configuration whose paths change
  AgeKeys keys = {};                                // for an encrypted archive
  // It writes the cluster's archive of this name to a new file. Without it, none is fetched.
  std::function<Status(const std::string&, const fs::path&)> fetch = nullptr;
  RecordCheck check_records = nullptr;
};

struct Restored {
  std::string created;  // the time of the backup, RFC 3339
  bool paths_changed = false;
  std::vector<ClusterArchive> fetched = {};
};

// Writes only into the state directory and beside the configuration, and replaces no file. After an
// Error, everything that it created is removed.
Result<Restored> restore(const RestoreRequest& request);

}  // namespace clusterctl::backup
