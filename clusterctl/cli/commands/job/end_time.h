// Reads the value of --until. It uses this machine's time zone; any thread.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/error.h"

namespace clusterctl::cli {

// Turns "05:00" into the next such time, and "3h" into a time from now. A full time stays as it is.
Result<std::string> full_end_time(const std::string& typed, Time now);

}  // namespace clusterctl::cli
