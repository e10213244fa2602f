// Sees to it that the site's steps return each node that stays in service.
// The job's stages show which nodes are out, so the job stores nothing else. Any thread.
#pragma once

#include <optional>
#include <vector>

#include "job/evaluate.h"
#include "job/rolling/rolling.h"

namespace clusterctl::job {

// Sets or clears NotReturned on the targets of an ended after-return.
void record_returns(Job& job, const EndedRun& run, StageOutcome& outcome);

// Returns why the job fails, if the steps have not returned one of its nodes.
std::optional<Stop> stop_for_site_steps(const Job& job);

// Returns the after-return for the nodes that a failure or a cancel has left in service.
std::optional<StageStatus> undo_of_site_steps(const Job& job, const fleet::Snapshot& fleet,
                                              const catalog::Catalog& catalog);

// Returns the before-leave for the nodes that go out again because the job has broken off after
// their return.
std::optional<StageStatus> undo_of_site_return(const Job& job, const fleet::Snapshot& fleet,
                                               const catalog::Catalog& catalog);

// Adds to the job's last changes: it marks the nodes that still lack their after-return, and takes
// the mark from those that no longer need one.
void settle_site_steps(const Job& job, const fleet::Snapshot& fleet,
                       const catalog::Catalog& catalog, Time now, std::vector<NodeChange>& changes);

}  // namespace clusterctl::job
