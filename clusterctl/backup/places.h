// The paths on which backup, restore and the daemon agree. Any thread.
#pragma once

#include "base/files.h"
#include "store/sealing_place.h"

namespace clusterctl::backup {

inline constexpr const char* kDefaultStateDir = "/var/lib/clusterctl";
// The daemon refuses variables that would copy a file from this folder to a node.
inline constexpr const char* kGuardedDir = "/var/backups/clusterctl";

using store::sealing_file_beside;

// The site's own steps and hints lie beside the configuration. Without one, the path is empty.
inline fs::path site_dir_beside(const fs::path& config) {
  std::error_code ec;
  return config.empty() ? fs::path() : fs::absolute(config, ec).parent_path() / "site";
}

inline fs::path cluster_backups_dir(const fs::path& state_dir) {
  return state_dir / "cluster-backups";
}

// The daemon that finds this file pauses all unfinished jobs and then removes it.
inline fs::path restored_marker(const fs::path& state_dir) {
  return state_dir / "restored";
}

// The daemon that finds this file only shows the state, on trial_socket().
inline fs::path trial_marker(const fs::path& state_dir) {
  return state_dir / "trial";
}

// The daemon notes here where its sealing key is, for a backup that is not given the configuration.
inline fs::path key_note(const fs::path& state_dir) {
  return state_dir / "sealing-key.path";
}

inline fs::path trial_socket(const fs::path& state_dir) {
  return state_dir / "trial.sock";
}

}  // namespace clusterctl::backup
