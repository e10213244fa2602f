// This file finds that the runs which keep the guards of volumes fail again and again.
#include "health/finders.h"

namespace clusterctl::health {

void find_failing_guards(const Facts& facts, Findings& out) {
  if (const auto& failure = facts.looked.guards_failure)
    out.push_back({.code = code::kGuardsFailing, .message = failure->why, .since = failure->since});
}

}  // namespace clusterctl::health
