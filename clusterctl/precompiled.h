// The precompiled header that all rooms share when CLUSTERCTL_PRECOMPILE is on.
// Do not include it. Each file includes what it uses, which the `dev` preset checks.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <format>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/error.h"
#include "base/json.h"

// The core of std::format is 95 kB of code in each unit. So base/strings.cpp compiles it once.
#if _GLIBCXX_RELEASE == 16
namespace std::__format {
extern template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view,
                                                          format_context&);
}
#endif
