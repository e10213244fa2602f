#include "cli/commands/job/end_time.h"

#include <ctime>

#include "base/time.h"

namespace clusterctl::cli {

Result<std::string> full_end_time(const std::string& typed, Time now) {
  if (parse_time(typed)) return typed;
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  std::tm today{};
  ::localtime_r(&seconds, &today);
  if (const char* rest = ::strptime(typed.c_str(), "%H:%M", &today); !rest || *rest != '\0') {
    const auto lasts = parse_duration(typed);
    // A bare number might mean an hour of the day.
    if (lasts && typed.find_first_not_of("0123456789.") != std::string::npos)
      return format_time(now + *lasts);
    return fail(Code::kInvalid, "bad_until", "--until has to be a time",
                "write 05:00, 3h or 2026-11-30T23:00:00+01:00");
  }
  today.tm_sec = 0;
  today.tm_isdst = -1;
  std::tm tomorrow = today;
  ++tomorrow.tm_mday;
  const std::time_t first = std::mktime(&today);
  return format_time(Time(std::chrono::seconds(first > seconds ? first : std::mktime(&tomorrow))));
}

}  // namespace clusterctl::cli
