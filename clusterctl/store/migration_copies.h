// Finds and removes the copies that migrations leave beside a SQLite store.
// They hold secrets, and serve only to go back to the earlier release. Any thread.
#pragma once

#include <chrono>
#include <vector>

#include "base/files.h"

namespace clusterctl::store {

inline constexpr std::chrono::days kMigrationCopyKept{7};

// Returns each <file>.schema-N.backup. Once it is sealed, its name ends with .age.
std::vector<fs::path> clear_migration_copies(const fs::path& file);
// Removes the copies that are older than kMigrationCopyKept, sealed or not.
void remove_old_migration_copies(const fs::path& file);

}  // namespace clusterctl::store
