// Removes the copies that migrations leave beside a SQLite store.
// They hold secrets in clear, and serve only to go back to the earlier release. Any thread.
#pragma once

#include <chrono>

#include "base/files.h"

namespace clusterctl::store {

inline constexpr std::chrono::days kMigrationCopyKept{7};

// Removes each <file>.schema-N.backup that is older than that.
void remove_old_migration_copies(const fs::path& file);

}  // namespace clusterctl::store
