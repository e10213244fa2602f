// Copies a controller's store for a backup, and finds the keys that open the copy. One thread.
#pragma once

#include <optional>
#include <string>

#include "base/files.h"
#include "store/file_records.h"
#include "store/sealing_keys.h"

namespace clusterctl::backup {

struct StoreCopy {
  fs::path file;     // a SQLite store, whose records are still sealed
  store::Ring keys;  // only those that it needs
  // In a group, the files of the last leader. Those on this machine may be stale or absent.
  std::optional<store::StoredFiles> files;
};

// Writes the copy into the empty folder `scratch`. `config` is empty if the daemon has none.
Result<StoreCopy> copy_store(const fs::path& config, const fs::path& state_dir,
                             const fs::path& scratch);

}  // namespace clusterctl::backup
