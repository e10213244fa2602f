// Says when a request that waits for a job, or for the jobs of a plan, gets its answer.
// Any thread.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "api/http_types.h"
#include "controller/state/change.h"
#include "job/job.h"

namespace clusterctl::api {

// The query parameters `wait` and `until`.
struct JobWait {
  std::chrono::milliseconds limit{0};
  bool until_paused = false;

  static Result<JobWait> read(const Request& request);
  // A null job is no longer kept, and only jobs that have ended are ever removed.
  bool is_over(const job::Job* job) const;
};

// Returns false for a job that was resumed and only waits for its turn.
bool waits_for_resume(const job::Job& job);

// Returns the job with that id, or the one in which new leaders have resumed it. Returns null if
// the job is no longer kept.
std::shared_ptr<const job::Job> job_after_failovers(const controller::State& now,
                                                    const std::string& id);

}  // namespace clusterctl::api
