#include "store/migration_copies.h"

#include <fmt/format.h>

#include "base/log.h"
#include "store/store.h"

namespace clusterctl::store {

void remove_old_migration_copies(const fs::path& file) {
  for (int schema = 0; schema < kSchema; ++schema) {
    const fs::path copy = fmt::format("{}.schema-{}.backup", file.string(), schema);
    std::error_code ec;
    const auto written = fs::last_write_time(copy, ec);
    if (ec || fs::file_time_type::clock::now() - written < kMigrationCopyKept) continue;
    if (fs::remove(copy, ec)) log::info("removed {}, the copy from a migration", copy.string());
  }
}

}  // namespace clusterctl::store
