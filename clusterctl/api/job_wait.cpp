#include "api/job_wait.h"

#include <format>

#include "api/delayed_answer.h"
#include "base/strings.h"
#include "controller/jobs/resumable.h"

namespace clusterctl::api {

Result<JobWait> JobWait::read(const Request& request) {
  const auto length = wanted_wait(request);
  if (!length) return fail(length.error());
  const std::string until = request.query_string("until", "ended");
  if (until != "ended" && until != "paused") {
    return fail(Code::kInvalid, "bad_query",
                std::format("\"until\" cannot be \"{}\"", truncate_utf8(one_line(until), 80)),
                "give ended or paused");
  }
  if (request.query.contains("until") && !request.query.contains("wait"))
    return fail(Code::kInvalid, "bad_query", "\"until\" needs \"wait\"", "add wait=10m");
  return JobWait{*length, until == "paused"};
}

bool JobWait::is_over(const job::Job* job) const {
  return !job || job::is_final(job->state) || (until_paused && waits_for_resume(*job));
}

bool waits_for_resume(const job::Job& job) {
  return job.state == job::State::kPaused && job.pause.requested;
}

std::shared_ptr<const job::Job> job_after_failovers(const controller::State& now,
                                                    const std::string& id) {
  std::shared_ptr<const job::Job> out;
  for (auto it = now.jobs.find(id); it != now.jobs.end();
       it = now.jobs.find(controller::resumed_by(now, *out)))
    out = it->second;
  return out;
}

}  // namespace clusterctl::api
