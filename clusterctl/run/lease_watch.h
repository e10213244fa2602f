// Reads the lease file, by which a controller of a group tells its runs how long it leads.
// The file has one line, `BOOT_ID DEADLINE_MS EPOCH`, and the deadline is by CLOCK_BOOTTIME. A
// single controller has no such file. One thread.
#pragma once

#include <optional>
#include <string>

#include "base/files.h"

namespace clusterctl::run {

class LeaseWatch {
 public:
  explicit LeaseWatch(fs::path file = {}) : file_(std::move(file)) {}

  // Returns why a run must not go on, or nullopt if it may.
  std::optional<std::string> lost();

 private:
  fs::path file_;
  std::string epoch_;  // the first one that was seen
};

}  // namespace clusterctl::run
