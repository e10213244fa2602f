// Counts refused requests for each address and minute, and turns them into entries of the audit.
// The first refusal is told at once, and those that follow it within a minute together. Strangers
// must not be able to fill the disk, so the number of entries is limited: beyond the limit a count
// keeps growing until its turn comes. Any thread.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/annotations.h"
#include "base/clock.h"
#include "controller/state/audit_record.h"

namespace clusterctl::controller {

class Refusals {
 public:
  // Strangers and known callers each get so many entries at once, and then one for each interval.
  static constexpr int kBurst = 120;
  static constexpr std::chrono::minutes kInterval{10};
  // Further addresses are counted together.
  static constexpr size_t kAddresses = 256;

  // `entry.who` is empty for a stranger.
  void count(AuditEntry entry, Time now) EXCLUDES(mutex_);
  // Returns the entries whose time has come, or all of them.
  std::vector<AuditEntry> take_due(Time now, bool all = false) EXCLUDES(mutex_);

 private:
  struct Tally {
    AuditEntry first;  // Its count is 0 while nothing waits to be told.
    Time since{}, due{};
  };
  struct Side {
    std::map<std::string, Tally> tallies;  // by caller and address, and for a known one by act
    Time full_at{};                        // when the whole burst is available again
  };
  static void take_from(Side& side, Time now, bool all, std::vector<AuditEntry>& out);

  Mutex mutex_;
  Side strangers_ GUARDED_BY(mutex_), known_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::controller
