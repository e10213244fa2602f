// Decides which jobs may run at the same time.
// Locks are derived from the unfinished jobs. They are exclusive on targets, and shared on
// delegates and on the targets of read-only work. Rolling work holds only the batch that its record
// names (Job::held_batch), and the nodes on which it has failed. Pure; any thread.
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

// Returns true if all that is left of the job is safe beside other work. It then holds no node.
bool runs_beside(const Job& job);

// Returns true if the job changes or restarts a manager. Only one such job runs at a time.
bool disrupts_managers(const Job& job);

// Returns true for the removal of machines that are permanently off. Such a job contacts only
// survivors, so it waits only for running work on the same nodes or on managers. It does not wait
// for queued jobs, for jobs that list the dead machine as a peer, or for a free slot.
bool urgent(const Job& job);

// Returns true if the job has started and takes its locks batch by batch. One that an earlier
// release has started holds all of its nodes until it ends.
bool holds_only_batches(const Job& job);
// Returns true if the node is a target of the unfinished job, and the job has not let go of it.
bool still_needs(const Job& job, const std::string& node);
// Returns the ids of the targets that the job holds at this moment.
std::vector<std::string> held_nodes(const Job& job);

// Returns for each queued job the running, paused or earlier queued job that blocks it. `jobs`
// holds all unfinished jobs, oldest first.
std::vector<std::optional<Conflict>> conflicts(const std::vector<const Job*>& jobs);

// Returns the job that keeps `wanting` from the batch in its Job::held_batch. With `yields`, queued
// jobs that could start now go first. `jobs` has the stored record of `wanting` too.
std::optional<Conflict> conflict_of_batch(const std::vector<const Job*>& jobs, const Job& wanting,
                                          bool yields);

}  // namespace clusterctl::job
