// Checks whether jobs that did not succeed can still be resumed.
// One pass over all jobs serves any number of checks. An instance is not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "controller/state/change.h"
#include "job/locks.h"

namespace clusterctl::controller {

// Returns the job with which a new leader has resumed this one by itself, or "".
std::string resumed_by(const State& now, const job::Job& job);

// Fails with kConflict "removed" if all of these nodes have been removed.
Status check_nodes_exist(const job::Job& job, const std::vector<const job::NodeOutcome*>& nodes,
                         const fleet::Snapshot& fleet);

class Resumable {
 public:
  // `now` has to outlive it.
  explicit Resumable(const State& now) : now_(now) {}

  // Returns the error that a resume of this ended job would get. It ignores that a node is busy
  // with another job, because that is temporary.
  Status check(const job::Job& job);

  // Returns the job as the API shows it, without suggesting a resume that would be refused.
  Json view(const job::Job& job, const std::optional<job::Conflict>& waiting = std::nullopt);

 private:
  using JobStart = std::pair<Time, std::string_view>;  // start time and job id

  const std::unordered_map<std::string_view, JobStart>& last(bool with_scheduling);

  const State& now_;
  // The last job that may have changed each node. It is built on demand; most checks do not need
  // it. The key says whether jobs count that only move tasks or set an availability.
  std::map<bool, std::unordered_map<std::string_view, JobStart>> last_;
};

}  // namespace clusterctl::controller
