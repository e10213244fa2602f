// The precompiled header that all rooms share when CLUSTERCTL_PRECOMPILE is on.
// Do not include it. Each file includes what it uses, which the `dev` preset checks.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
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
