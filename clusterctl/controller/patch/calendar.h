// The calendar turns the days, hours and time zone of the patch policy into windows.
// It reads the system's time zones, and no clock. Any thread.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/error.h"
#include "fleet/patch_policy.h"

namespace clusterctl::controller {

// A rule selects days. One without any value selects all of them.
struct DayRule {
  static constexpr int kLastWeek = 5;
  int weekday = 0;  // Monday is 1.
  int week = 0;     // It counts that weekday within its month.
  int day = 0;      // A month that lacks this day takes its last one.
};

class Calendar {
 public:
  // Fails with kInvalid "bad_value".
  static Result<Calendar> read(const fleet::PatchTimes& times);

  // Returns the texts in their standard spelling.
  fleet::PatchTimes times() const;
  // Returns the length of a window in which the clocks do not change.
  std::chrono::seconds length() const;
  // Returns the first window that starts after `time`.
  fleet::PatchWindow next_after(Time time) const;
  // Returns the last window that has started by `time`.
  fleet::PatchWindow last_by(Time time) const;

 private:
  bool selects(std::chrono::local_days day) const;
  std::chrono::local_days day_of(Time time) const;
  fleet::PatchWindow window_on(std::chrono::local_days day) const;

  std::vector<DayRule> rules_;
  int from_ = 0, to_ = 0;  // seconds since midnight
  const std::chrono::time_zone* zone_ = nullptr;
  std::string zone_name_;  // It may be another name of that zone.
};

}  // namespace clusterctl::controller
