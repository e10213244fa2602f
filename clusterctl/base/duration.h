// The parser for every duration that people type: 90, 90s, 1h30m, 1.5h, "2 hours", 500ms, 1w.
// Pure; any thread.
#pragma once

#include <chrono>
#include <string_view>

#include "base/error.h"

namespace clusterctl {

// These are the limits of one option, setting or field.
struct DurationLimits {
  std::chrono::milliseconds least = std::chrono::seconds(1);
  std::chrono::milliseconds most = std::chrono::days(365);
  std::chrono::milliseconds step = std::chrono::seconds(1);       // its resolution
  std::chrono::milliseconds bare_unit = std::chrono::seconds(1);  // for a number without a unit
};

// Fails with kInvalid "bad_duration". The message quotes the text and gives the allowed range.
Result<std::chrono::milliseconds> parse_duration_within(std::string_view text,
                                                        const DurationLimits& limits);

// For input that is either a time or a duration. Fails with kInvalid "bad_time" for a bare number
// that looks like a time: 2028, 202801, 20280131, or the seconds since 1970.
Status check_unlike_date(std::string_view text);

}  // namespace clusterctl
