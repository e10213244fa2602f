// A node's use of processor, memory and disks, as its quick looks report it. Pure; any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"

namespace clusterctl::look {

// The kernel's counters for all processors together, since the boot.
struct CpuCounters {
  std::string boot;  // It changes with each boot.
  int64_t cpus = 0, uptime_ms = 0;
  int64_t busy = 0, idle = 0;  // in ticks
};

struct CpuUse {
  int64_t percent = 0;  // of all processors together
  std::chrono::seconds span{0};
};

struct DiskUse {
  std::string mount;
  int64_t used_mb = 0, free_mb = 0;  // The blocks that are reserved for root are in neither.

  // Rounds up, as df does.
  int64_t percent() const;
};

// A part that the node has not reported is 0 or empty.
struct Load {
  Time observed{};
  CpuCounters counters;
  std::optional<CpuUse> cpu;  // since the look before
  int64_t memory_mb = 0, memory_used_mb = 0;
  std::vector<DiskUse> disks;

  int64_t memory_percent() const;
};
using Loads = std::map<std::string, Load>;  // by node id

// Returns the average between two looks. There is none across a boot, or if the looks are less than
// a second or more than `longest` apart.
std::optional<CpuUse> cpu_use(const CpuCounters& before, const CpuCounters& after,
                              std::chrono::seconds longest);

}  // namespace clusterctl::look
