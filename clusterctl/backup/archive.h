// A reader and a writer for backup archives, which are POSIX tar files of regular files.
// The last member, SHA256SUMS, has the digests of all others. One member is in memory at a time.
// One thread.
#pragma once

#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/files.h"

namespace clusterctl::backup {

// The size field of a tar header has eleven octal digits.
inline constexpr size_t kMaxMemberBytes = (size_t{1} << 33) - 1;

class ArchiveWriter {
 public:
  static Result<ArchiveWriter> create(const fs::path& file, Time now);
  Status add(const std::string& name, std::string_view content);
  // Writes the digests and syncs the file.
  Status finish();

 private:
  Fd fd_;
  fs::path file_;
  int64_t seconds_ = 0;
  std::string sums_;
};

struct Member {
  std::string name, content;
};

class ArchiveReader {
 public:
  static Result<ArchiveReader> open(const fs::path& file);
  // Returns no member at the end. Only then have the members been compared with their digests.
  Result<std::optional<Member>> next();

 private:
  Result<std::string> read(uint64_t bytes);

  std::ifstream in_;
  fs::path file_;
  uint64_t left_ = 0;
  std::string sums_;
};

tl::unexpected<Error> damaged_archive(const fs::path& file, std::string_view why);

}  // namespace clusterctl::backup
