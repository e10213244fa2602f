// The size-limited writer of a run's output.log. One thread.
// Writing never fails. When the disk is full or the limit is reached, the log ends with a note and
// further output is dropped.
#pragma once

#include <string>
#include <string_view>

#include "base/files.h"

namespace clusterctl::run {

class OutputLog {
 public:
  OutputLog(const fs::path& path, size_t max_bytes);

  void write(std::string_view bytes);
  bool truncated() const { return truncated_; }
  // Halves the log to free disk space for more important data. Returns false if it is too small.
  bool free_space();
  void sync();

 private:
  void cut(size_t keep, std::string_view why);
  bool append(std::string_view bytes);

  Fd fd_;
  size_t size_ = 0;
  size_t max_bytes_;
  bool truncated_ = false;
};

// Returns at most the last `bytes` of a run's output.log, starting at a whole line, or "" if there
// is no log. Any thread.
std::string output_tail(const fs::path& run_dir, size_t bytes = 32 << 10);

}  // namespace clusterctl::run
