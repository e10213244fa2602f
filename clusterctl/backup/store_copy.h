// Copies a controller's store for a backup, and finds the keys that open the copy. One thread.
#pragma once

#include <optional>
#include <string>

#include "backup/record_check.h"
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

// Runs `check`, unless it is null, on a duplicate of the SQLite store `file`. The duplicate stays
// in the folder `scratch`. A damaged record gets `hint`.
Result<AgeLock> check_records_of(const fs::path& file, const store::Ring& ring, RecordCheck check,
                                 const fs::path& scratch, std::string hint);

}  // namespace clusterctl::backup
