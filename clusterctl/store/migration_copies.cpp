#include "store/migration_copies.h"

#include <format>

#include "base/log.h"
#include "store/store.h"

namespace clusterctl::store {
namespace {

std::vector<fs::path> migration_copies(const fs::path& file, std::string_view ending) {
  std::vector<fs::path> out;
  for (int schema = 0; schema < kSchema; ++schema) {
    const fs::path copy = std::format("{}.schema-{}.backup{}", file.string(), schema, ending);
    if (std::error_code ec; fs::exists(copy, ec)) out.push_back(copy);
  }
  return out;
}

}  // namespace

std::vector<fs::path> clear_migration_copies(const fs::path& file) {
  return migration_copies(file, "");
}

void remove_old_migration_copies(const fs::path& file) {
  for (const char* ending : {"", ".age"}) {
    for (const fs::path& copy : migration_copies(file, ending)) {
      std::error_code ec;
      const auto written = fs::last_write_time(copy, ec);
      if (ec || fs::file_time_type::clock::now() - written < kMigrationCopyKept) continue;
      if (fs::remove(copy, ec)) log::info("removed {}, the copy from a migration", copy.string());
    }
  }
}

}  // namespace clusterctl::store
