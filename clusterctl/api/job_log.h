// Streams a job's log as plain text, for clients that cannot read server-sent events.
#pragma once

#include <memory>
#include <string>

#include "api/job_tail.h"

namespace clusterctl::api {

// Sends the log from its start until the job ends, followed by last_line(job). `tails` caches
// rendered text, so it must not be shared with streams of another format. Any thread.
Response follow_text(std::shared_ptr<JobTails> tails, std::string job,
                     std::string (*last_line)(const job::Job&));

}  // namespace clusterctl::api
