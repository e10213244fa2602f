// Finds the nodes that jobs are working on, which looks leave alone and which raise no alarm.
// Pure; any thread.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "controller/state/change.h"

namespace clusterctl::controller {

// All sets hold node ids.
struct UnderWork {
  std::set<std::string> busy;     // A job is changing them, or verifies its change.
  std::set<std::string> awaited;  // They belong to an unfinished job that changes nodes.
  std::optional<Time> last_end;   // of a job that changes nodes
};
UnderWork under_work(const State& state);

// Returns true if a job is running, or has ended at or after `time`.
bool jobs_ran_since(const State& state, Time time);

}  // namespace clusterctl::controller
