// Keeps rolling work from going on, or from succeeding, after the cluster was shut down under it.
// Pure; any thread.
#pragma once

#include <optional>

#include "fleet/snapshot.h"
#include "job/job.h"
#include "job/rolling/rolling.h"

namespace clusterctl::job {

// The code of a refusal, of a job's reason and warning, and of a node that was left out.
inline constexpr const char* kShutDown = "shut_down";

// Returns true if the cluster has been shut down since the job began. `fleet` needs only managers.
bool must_wait_for_start(const Job& job, const fleet::Snapshot& fleet);

// Gives the job the warning that says why it pauses, or takes it away.
void note_wait_for_start(Job& job, bool waits);

// Fails the job if it has left out nodes that a shutdown had switched off.
std::optional<Stop> stop_for_halted_nodes(const Job& job);

// Returns what the plan of a shutdown or a start says about this other job, if anything.
std::optional<Problem> warning_of_rolling_work(const plan::Plan& plan, const Job& other);

}  // namespace clusterctl::job
