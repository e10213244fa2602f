// File helpers for bounded reads, durable writes and locks.
// Any thread. Every failure is an Error that names the path.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <string_view>

#include "base/error.h"

namespace clusterctl {

namespace fs = std::filesystem;

// Owns a file descriptor and closes it on destruction.
class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  ~Fd() { reset(); }
  Fd(Fd&& other) noexcept : fd_(other.release()) {}
  Fd& operator=(Fd&& other) noexcept {
    if (this != &other) reset(other.release());
    return *this;
  }
  Fd(const Fd&) = delete;
  Fd& operator=(const Fd&) = delete;

  int get() const { return fd_; }
  bool valid() const { return fd_ >= 0; }
  int release() {
    const int fd = fd_;
    fd_ = -1;
    return fd;
  }
  void reset(int fd = -1);

 private:
  int fd_ = -1;
};

// Reads the whole file. Fails with kTooLarge if it has more than `limit` bytes.
Result<std::string> read_file(const fs::path& path, size_t limit = 64 << 20);
// Replaces a file so that readers see all of the old or all of the new content, even after a power
// cut. The steps are: temporary file, fsync, rename, fsync of the folder.
Status write_file_atomic(const fs::path& path, std::string_view content, mode_t mode = 0644);
// Creates the file with exactly this mode; an existing one is an Error (kConflict, "exists").
Status create_file(const fs::path& path, std::string_view content, mode_t mode);
Status make_dirs(const fs::path& path, mode_t mode = 0755);
Status sync_dir(const fs::path& path);
// Calls write(2) until everything is written.
Status write_all(int fd, std::string_view content);

// An flock(2) lock on a file, held until destruction (or, after a kill, until the kernel closes the
// descriptor).
class FileLock {
 public:
  // Fails with kConflict ("locked") if the lock is still held elsewhere after about a second.
  static Result<FileLock> acquire(const fs::path& path);
  // True when some process holds the lock now; false when the file is free or missing.
  static bool held(const fs::path& path);

 private:
  explicit FileLock(Fd fd) : fd_(std::move(fd)) {}
  Fd fd_;
};

// Builds an Error from errno: "cannot open /x: No such file or directory".
Error errno_error(std::string_view what, const fs::path& path);

}  // namespace clusterctl
