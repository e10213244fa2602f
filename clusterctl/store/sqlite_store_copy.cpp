// Copies a store while a daemon may be writing it. The daemon holds the file exclusively, so SQLite
// cannot read it for us. docs/dev/decisions/security.md says why copying the two files is safe.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <format>

#include "store/sqlite_store_open.h"
#include "store/store.h"

namespace clusterctl::store {
namespace {

constexpr int kCopyTries = 50;
constexpr size_t kWalHeaderBytes = 32;

fs::path wal_of(const fs::path& file) {
  return file.string() + "-wal";
}

// Returns a text that changes whenever the write-ahead log begins anew. Its header has a random
// salt. While there is no log, the main file itself must not change.
std::string wal_generation(const fs::path& file) {
  std::string header(kWalHeaderBytes, '\0');
  const Fd wal(::open(wal_of(file).c_str(), O_RDONLY | O_CLOEXEC));
  if (wal.valid() && ::read(wal.get(), header.data(), header.size()) == std::ssize(header))
    return header;
  struct stat info{};
  if (::stat(file.c_str(), &info) != 0) return "";
  return std::format("{} {}.{}", info.st_size, info.st_mtim.tv_sec, info.st_mtim.tv_nsec);
}

}  // namespace

Status copy_sqlite_store(const fs::path& file, const fs::path& copy) {
  for (int i = 0; i < kCopyTries; ++i) {
    const std::string generation = wal_generation(file);
    // The order matters: the log has every page that changed while the main file was read.
    const auto pages = read_file(file, SIZE_MAX);
    if (!pages) return fail(pages.error());
    const auto wal = read_file(wal_of(file), SIZE_MAX);
    if (!wal && wal.error().code != Code::kNotFound) return fail(wal.error());
    if (wal_generation(file) != generation) continue;
    Status done = create_file(copy, *pages, 0600);
    if (done && wal) done = create_file(wal_of(copy), *wal, 0600);
    return done ? check_sqlite_copy(copy) : done;
  }
  return fail(Code::kConflict, "busy",
              std::format("{} changes faster than it can be copied", file.string()),
              "try again, or stop the daemon for a moment: playbook runs continue");
}

Status check_sqlite_copy(const fs::path& copy) {
  auto db = open_checked(copy);
  if (!db) return fail(db.error());
  // Closing would do the same, but would not report a full disk.
  return db->run("PRAGMA wal_checkpoint(TRUNCATE)");
}

}  // namespace clusterctl::store
