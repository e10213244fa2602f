// Builds the job that resumes or retries a job that did not succeed.
// The functions are pure.
#pragma once

#include "base/error.h"
#include "controller/state/change.h"
#include "job/continue.h"
#include "job/job.h"
#include "plan/plan.h"
#include "plan/rules/losses.h"

namespace clusterctl::controller {

// Returns the request for the selected nodes of `old`, or the reason why it cannot be continued.
Result<plan::Request> continuation_request(const State& now, const job::Job& old,
                                           const job::Selection& what, Time time);

// Gives `job` the secrets of `old` and, in a resume, the progress of each node. Adds `old` to
// `change`, marked as continued.
void inherit_from(const State& now, job::Job old, const job::Selection& what, job::Job& job,
                  Change& change);

// Returns the job that would continue `old`, without the stages that its nodes have passed.
job::Job preview_continuation(const State& now, const job::Job& old, const job::Selection& what,
                              const plan::Plan& plan);

// Returns `plan` with only the stages and nodes that `job` has not finished.
plan::Plan remaining_plan(const job::Job& job, plan::Plan plan);

// Applies plan::foresee to the remaining plan of `job`.
Status name_losses(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                   const plan::Request& request, const job::Job& job, const plan::Survey* survey,
                   plan::Plan& plan);

}  // namespace clusterctl::controller
