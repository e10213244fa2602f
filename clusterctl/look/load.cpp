#include "look/load.h"

#include <algorithm>

namespace clusterctl::look {
namespace {

int64_t nearest_percent(int64_t part, int64_t whole) {
  return whole > 0 ? (part * 100 + whole / 2) / whole : 0;
}

}  // namespace

int64_t DiskUse::percent() const {
  const int64_t whole = used_mb + free_mb;
  return whole > 0 ? (used_mb * 100 + whole - 1) / whole : 0;
}

int64_t Load::memory_percent() const {
  return nearest_percent(memory_used_mb, memory_mb);
}

std::optional<CpuUse> cpu_use(const CpuCounters& before, const CpuCounters& after,
                              std::chrono::seconds longest) {
  const std::chrono::milliseconds span(after.uptime_ms - before.uptime_ms);
  const int64_t busy = after.busy - before.busy;
  // The kernel's count of the time spent waiting for disks may go back.
  const int64_t idle = std::max<int64_t>(0, after.idle - before.idle);
  if (before.boot != after.boot || before.cpus != after.cpus || span < std::chrono::seconds(1) ||
      span > longest || busy < 0 || busy + idle == 0)
    return std::nullopt;
  return CpuUse{nearest_percent(busy, busy + idle), std::chrono::round<std::chrono::seconds>(span)};
}

}  // namespace clusterctl::look
