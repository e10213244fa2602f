// A reader that follows a growing file and delivers each complete line once. One thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/files.h"

namespace clusterctl::run {

class Follower {
 public:
  Follower(fs::path path, std::function<void(std::string_view)> on_line);

  // Calls `on_line` for each line completed since the last call. A line over the limit is delivered
  // as an empty line, so that the caller can count it.
  void read();

 private:
  void take(std::string_view bytes);

  static constexpr size_t kMaxLine = 8 << 20;

  fs::path path_;
  std::function<void(std::string_view)> on_line_;
  Fd fd_;
  std::string buffer_ = std::string(64 << 10, '\0');
  std::string partial_;
  bool overlong_ = false;
};

}  // namespace clusterctl::run
