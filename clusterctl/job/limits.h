// Decides when a running job has timed out or has lost all of its nodes.
// `timeout` and `silence_timeout` apply only if the request sets them. Pure; any thread.
#pragma once

#include <optional>

#include "base/clock.h"
#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

// A run that was asked to stop at its next task is killed after this time.
constexpr std::chrono::seconds kOverrunGrace{30};

// Returns the current stage if a timeout may stop it, or nullptr.
const StageStatus* limited_stage(const Job& job);

// Returns the limit that the job has exceeded, if any. `last_output` is when its run last wrote
// something. Pauses do not count, and undo stages never time out. A job that was cancelled earlier
// is stopped too, but gets no reason and so ends as cancelled.
std::optional<Overrun> overrun(const Job& job, Time now, std::optional<Time> last_output);

// A run is stopped when it has been silent and none of its nodes has answered for this long.
constexpr std::chrono::minutes kGoneWait{10};

// Returns the stage whose run is in progress, or nullptr.
const StageStatus* running_stage(const Job& job);

// Returns true if no node that the run needs has answered for kGoneWait. It is never true for a
// reboot, which has its own limit.
bool has_lost_its_nodes(const StageStatus& stage, const fleet::Snapshot& fleet, Time now);

// Returns the reason to stop such a job, even if it has been cancelled already.
std::optional<Overrun> lost_nodes_overrun(const Job& job, const fleet::Snapshot& fleet, Time now,
                                          std::optional<Time> last_output);

}  // namespace clusterctl::job
