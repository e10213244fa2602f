// Whether jobs that ended badly can still be gone on with: one look at all jobs answers for each of
// them. Pure; one thread.
#pragma once

#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "controller/change.h"
#include "job/locks.h"

namespace clusterctl::controller {

// kConflict "removed" when none of these nodes of a job is there any more.
Status check_there(const job::Job& job, const std::vector<const job::NodeOutcome*>& nodes,
                   const fleet::Snapshot& fleet);

class Resumable {
 public:
  // `now` has to outlive it.
  explicit Resumable(const State& now) : now_(now) {}

  // As the resume of an ended job would be refused, unless a node is in another job just now: that
  // passes.
  Status check(const job::Job& job);

  // The job as people see it (docs/rest.md), with no advice that would be refused.
  Json view(const job::Job& job, const std::optional<job::Conflict>& waiting = std::nullopt);

 private:
  using Begun = std::pair<Time, std::string_view>;  // when, and which job

  const std::unordered_map<std::string_view, Begun>& last();

  const State& now_;
  // By node: the last work that may have changed it. Most answers need none of it.
  std::optional<std::unordered_map<std::string_view, Begun>> last_;
};

}  // namespace clusterctl::controller
