// Turns a request into a queued job, for Jobs, JobControl, Plans and the drift policy alike.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "controller/state/change.h"
#include "controller/state/core.h"
#include "controller/state/edit.h"
#include "job/continue.h"
#include "job/job.h"
#include "plan/plan.h"
#include "plan/rules/losses.h"

namespace clusterctl::controller {

// The origin of a new job.
struct Origin {
  std::string initiator;
  std::string key = "";                 // idempotency key
  std::string digest = "";              // request_digest() of the request as it was sent
  const job::Job* continues = nullptr;  // the job that is resumed or retried
  job::Selection what = {};             // the selected nodes of that job
  const State* state = nullptr;  // the state in which that job has ended, unless it is committed
};

// Checks the caller's roles and scope. It comes before a survey, which already reaches the nodes.
Status check_may_request(const Core& core, const Caller& caller, const plan::Request& request);

// Checks the request's capabilities and the names and types of its variables.
Status check_request_values(const Core& core, const plan::Request& request);

// Refuses a request for a node that is in an unfinished job of the same kind. A job of another kind
// only makes it wait, unless the request asks to be refused.
Status check_busy(const State& now, const plan::Request& request);

// Plans the request and adds warnings about its variables. A refusal names the jobs that cause it.
Result<plan::Plan> plan_request(const Core& core, const State& now, const plan::Request& request,
                                const plan::Survey* survey = nullptr,
                                const fleet::Workloads* last_look = nullptr);

// Adds a queued job to the edit, together with its secrets and the spec values that it sets.
Result<job::Job> put_new_job(Edit& edit, const plan::Request& request, const plan::Plan& plan,
                             const Origin& origin);

// Calls put_new_job() and commits the job together with its idempotency key.
Result<job::Job> commit_new_job(Edit& edit, const plan::Request& request, const plan::Plan& plan,
                                const Origin& origin);

// Ends a job that never started and restores the spec values that it set. The caller adds the job
// itself to the edit.
void end_unstarted(Edit& edit, job::Job& job, job::State final_state);

struct OpenJobs {
  // These are the unfinished jobs, which point into the state. The oldest is first, but a job that
  // the controller has resumed by itself goes before those that waited for its predecessor.
  std::vector<const job::Job*> jobs;
  bool full = false;  // the limit of parallel runs is reached
};
OpenJobs open_jobs(const State& now, int max_parallel_runs);

}  // namespace clusterctl::controller
