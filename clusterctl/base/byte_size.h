// Writes a number of bytes for people. Pure; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <format>
#include <string>

namespace clusterctl {

// Returns a text such as "1.2 GiB". The smallest unit is KiB.
inline std::string format_bytes(int64_t bytes) {
  constexpr std::array kUnits{"KiB", "MiB", "GiB", "TiB"};
  double size = static_cast<double>(bytes) / 1024;
  size_t unit = 0;
  for (; size >= 1000 && unit + 1 < kUnits.size(); ++unit) size /= 1024;
  return std::format("{:.{}f} {}", size, size < 10 ? 1 : 0, kUnits[unit]);
}

}  // namespace clusterctl
