// Decides which jobs may run at the same time.
// Locks are derived from the unfinished jobs and are never stored. They are exclusive on targets,
// and shared on delegates and on the targets of read-only work. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "job/job.h"

namespace clusterctl::job {

// The reason why a job waits.
struct Conflict {
  std::string job;     // the job that holds the lock, if there is one
  std::string node;    // id of the node that both jobs need, if there is one
  std::string reason;  // "node", "managers" (both jobs disrupt managers), "parallel_runs" (no free
                       // slot) or "plan" (that job is the previous step)
};

bool read_only(const Job& job);

// Returns true if the job changes or restarts a manager. Only one such job runs at a time.
bool disrupts_managers(const Job& job);

// Returns true for the removal of machines that are permanently off. Such a job contacts only
// survivors, so it waits only for running work on the same nodes or on managers. It does not wait
// for queued jobs, for jobs that list the dead machine as a peer, or for a free slot.
bool urgent(const Job& job);

// Returns for each queued job the running, paused or earlier queued job that blocks it. `jobs`
// holds all unfinished jobs, oldest first.
std::vector<std::optional<Conflict>> conflicts(const std::vector<const Job*>& jobs);

}  // namespace clusterctl::job
