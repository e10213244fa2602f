#include <format>
#include <memory>

#include "api/resources.h"
#include "controller/jobs/jobs.h"
#include "controller/jobs/log_keeper.h"
#include "controller/state/core.h"
#include "http/problem.h"
#include "job/timeline.h"

namespace clusterctl::api {

std::optional<Response> log_expired(const controller::Controller& c, const std::string& ref) {
  const auto job = c.jobs().find(ref);
  if (!job || !controller::log_expired(c.core(), **job)) return std::nullopt;
  const Error error{
      Code::kNotFound,
      "log_expired",
      std::format("the log of job {} is no longer kept", (*job)->id),
      "the daemon's logs.keep_jobs, logs.keep_days and logs.max_bytes set how long logs are kept",
      {}};
  Response response = http::problem_response(error);
  response.status = 410;
  response.body = escape_controls(dump_json(http::problem_json(error, response.status))) + "\n";
  return response;
}

void add_job_timeline_routes(Router& router, controller::Controller& c) {
  auto timelines = std::make_shared<job::Timelines>(
      [&c](const std::string& run) { return c.core().run_dir(run); }, c.core().clock());
  router.get("/v1/jobs/{id}/timeline", Right::kRead,
             [&c, timelines](const Request& r) -> Result<Response> {
               const auto job = c.jobs().find(r.param("id"));
               if (!job) return fail(job.error());
               if (auto gone = log_expired(c, r.param("id"))) return std::move(*gone);
               return Response::json(timelines->of(**job));
             });
}

}  // namespace clusterctl::api
