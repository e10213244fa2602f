// A reader and a writer for backup archives, which are POSIX tar files of regular files.
// The last member, SHA256SUMS, has the digests of all others.
// An archive may be encrypted as a whole, and its clear text then never reaches a disk. One thread.
#pragma once

#include <cstdint>
#include <fstream>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "backup/age.h"
#include "base/clock.h"
#include "base/files.h"

namespace clusterctl::backup {

// The size field of a tar header has eleven octal digits.
inline constexpr size_t kMaxMemberBytes = (size_t{1} << 33) - 1;

class ArchiveWriter {
 public:
  static Result<ArchiveWriter> create(const fs::path& file, Time now, const AgeLock& lock = {});
  // Writes to an open file or a pipe. Errors name `file`.
  static Result<ArchiveWriter> create(Fd fd, const fs::path& file, Time now, const AgeLock& lock);
  Status add(const std::string& name, std::string_view content);
  // Works like add(), and copies the file piece by piece.
  Status add_file(const std::string& name, const fs::path& file);
  // Writes the digests and syncs the file.
  Status finish();

 private:
  Status write(std::string_view bytes);

  Fd fd_;
  std::optional<AgeWriter> encrypted_;
  fs::path file_;
  int64_t seconds_ = 0;
  std::string sums_;
};

struct Member {
  std::string name, content;
};

class ArchiveReader {
 public:
  static Result<ArchiveReader> open(const fs::path& file, const AgeKeys& keys = {});
  // Returns no member at the end. Only then have the members been compared with their digests.
  Result<std::optional<Member>> next();
  // Passes the next member to `take` in one or more pieces. Returns false at the end.
  Result<bool> next(const std::function<Status(const std::string&, std::string_view)>& take);

 private:
  Result<std::string> read(uint64_t bytes);
  Status check_encrypted_end();

  std::ifstream in_;
  std::optional<AgeReader> encrypted_;  // takes the place of in_
  fs::path file_;
  uint64_t left_ = 0;
  std::set<std::string> names_;  // of the members so far
  std::string sums_;
};

Status read_in_pieces(const fs::path& file, const std::function<Status(std::string_view)>& take);

std::unexpected<Error> damaged_archive(const fs::path& file, std::string_view why);

}  // namespace clusterctl::backup
