// The daemon's log, written to standard error with one line per event. Any thread.
// Line breaks in a message are replaced, bidirectional controls are escaped, and tokens are masked.
#pragma once

#include <format>
#include <string_view>

#include "base/error.h"

namespace clusterctl::log {

enum class Level { kDebug, kInfo, kWarn, kError };

void set_level(Level level);
void write(Level level, std::string_view text);

template <typename... Args>
void debug(std::format_string<Args...> format, Args&&... args) {
  write(Level::kDebug, std::format(format, std::forward<Args>(args)...));
}
template <typename... Args>
void info(std::format_string<Args...> format, Args&&... args) {
  write(Level::kInfo, std::format(format, std::forward<Args>(args)...));
}
template <typename... Args>
void warn(std::format_string<Args...> format, Args&&... args) {
  write(Level::kWarn, std::format(format, std::forward<Args>(args)...));
}
template <typename... Args>
void error(std::format_string<Args...> format, Args&&... args) {
  write(Level::kError, std::format(format, std::forward<Args>(args)...));
}

}  // namespace clusterctl::log
