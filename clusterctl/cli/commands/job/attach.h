// Follows a job until it ends, showing its progress and then its result.
// Single-threaded.
#pragma once

#include <string>

#include "cli/session.h"

namespace clusterctl::cli {

// Follows the job, reconnecting if the daemon restarts. Returns 0 on success, kExitDetached after
// Ctrl-C, and a kJobFailed error if the job did not succeed. Set `resumed` for a job that was just
// resumed and may still be reported as paused. If a new leader resumes the job, the result is
// that of its continuation. With `until_paused`, it returns at any pause.
// `told` says that the caller has shown the warnings with which the job began.
Result<int> attach(Session& session, const std::string& job_id, bool resumed = false,
                   bool until_paused = false, bool told = true);

// Returns true if a failover interrupted the job, and the new leader has resumed it as another.
bool was_resumed(const Json& job);
// Tells the user about that, and returns the other job.
Result<Json> go_on_to_continuation(Session& session, const Json& job);

}  // namespace clusterctl::cli
