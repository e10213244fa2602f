// Holds a rolling job back: after its first nodes on request, and when the cluster has got worse.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "job/job.h"
#include "job/rolling/rolling.h"

namespace clusterctl::job {

// Returns the outages that the cluster did not have when the job began. Those of the job's failed
// nodes do not count, since `max_failures` decides on them.
std::vector<Trouble> new_troubles(const Job& job, std::vector<Trouble> now);

Stop stop_for_troubles(const Job& job, const std::vector<Trouble>& troubles);

// Returns true once, when the request's canaries are done. It then adds a warning that says so.
bool ends_canaries(Job& job);

}  // namespace clusterctl::job
