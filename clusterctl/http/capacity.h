// Fits the engine's limits to what the system allows.
// Playbook runs thus get descriptors and processes in a flood too. Any thread may use it.
#pragma once

#include "base/files.h"
#include "http/engine_options.h"

namespace clusterctl::http {

// Returns the lowest limit on threads and processes among those of the kernel, the user and the
// control groups. Tests pass a `root` with their own /proc and /sys.
size_t task_limit(const fs::path& root = "/");
// Returns the number of descriptors that the default limits need, with a generous reserve.
size_t descriptors_for(size_t listeners);
// Returns the defaults, lowered as needed. It reserves 256 descriptors and a quarter of the tasks,
// and divides the rest equally among the listeners and the streams.
EngineOptions options_for(size_t listeners, size_t descriptors, size_t tasks);

}  // namespace clusterctl::http
