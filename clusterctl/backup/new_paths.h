// Tracks the files and folders that a command creates, so that a failure leaves nothing behind.
// The destructor removes them unless keep() was called. One thread.
#pragma once

#include <string_view>
#include <vector>

#include "base/files.h"

namespace clusterctl::backup {

class NewPaths {
 public:
  NewPaths() = default;
  ~NewPaths();
  NewPaths(const NewPaths&) = delete;
  NewPaths& operator=(const NewPaths&) = delete;

  // Creates the folder and any missing parents.
  Status folder(const fs::path& path, mode_t mode);
  // Creates a private folder in `parent`. It is removed at the end even after keep().
  Result<fs::path> scratch(const fs::path& parent);
  Status file(const fs::path& path, std::string_view content, mode_t mode);
  Status move(const fs::path& from, const fs::path& to);
  void keep();

 private:
  fs::path scratch_;
  std::vector<fs::path> trees_;    // removed with their content
  std::vector<fs::path> folders_;  // removed only if empty: others may have used them
};

}  // namespace clusterctl::backup
