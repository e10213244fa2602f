// Asks the managers again whether a majority would remain, just before a job changes one.
// An observation from before a pause, a restart or a long stage is too old. Pure; any thread.
#pragma once

#include <chrono>
#include <optional>

#include "base/clock.h"
#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

// An observation stays valid this long while the job runs other stages.
constexpr std::chrono::minutes kObservationLifetime{1};

// Returns true for stages whose failure needs no cleanup: they are read-only, or they make only
// changes that job/undo.h tracks.
bool leaves_nodes_alone(const plan::Stage& stage);

// Returns the observation that must run before `stage`, if one is needed. `looked` is when the
// calling stepper started its last one. Those of earlier steppers do not count.
std::optional<StageStatus> observation_before(const Job& job, const StageStatus& stage,
                                              const fleet::Snapshot& fleet,
                                              const catalog::Catalog& catalog,
                                              std::optional<Time> looked, Time now);

// Returns true if the job observes the members once more between `stage` and its next change.
bool is_repeated_before_a_change(const Job& job, const StageStatus& stage);

// Returns when the managers were last seen, if the observation `stage` needs no run. That holds if
// it is repeated, and this job has just seen all members healthy.
std::optional<Time> seen_already(const Job& job, const StageStatus& stage,
                                 const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                                 Time now);

// Applies the planner's quorum rules again to the results of the observation `seen`.
Status check_observed_quorum(const Job& job, const StageStatus& seen, const fleet::Snapshot& fleet,
                             const catalog::Catalog& catalog);

}  // namespace clusterctl::job
