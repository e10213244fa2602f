#include "base/log.h"

#include <array>
#include <atomic>
#include <cstdio>
#include <utility>

#include "base/json.h"
#include "base/mask.h"
#include "base/strings.h"
#include "base/time.h"

namespace clusterctl::log {
namespace {

constexpr std::array<std::string_view, 4> kLevelNames{"debug", "info", "warning", "error"};
std::atomic lowest_level = Level::kInfo;

}  // namespace

void set_level(Level level) {
  lowest_level = level;
}

void write(Level level, std::string_view text) {
  if (level < lowest_level) return;
  const std::string line = std::format("{} {} {}\n", format_time(SystemClock().now()),
                                       kLevelNames.at(std::to_underlying(level)),
                                       escape_controls(one_line(mask_tokens(text))));
  (void)std::fputs(line.c_str(), stderr);  // std::print() would throw on a full disk.
}

}  // namespace clusterctl::log
