// Stores and removes the values of secrets along with the nodes, globals and jobs that own them.
#pragma once

#include <set>
#include <string>

#include "base/error.h"
#include "base/json.h"
#include "controller/state/change.h"
#include "controller/state/edit.h"
#include "job/job.h"

namespace clusterctl::controller {

// Calls hide_secrets (secrets.h) and adds the values to the edit. Returns `vars` with references.
Result<Json> put_secrets(Edit& edit, const Json& vars, const Json& current,
                         const std::string& scope);

// Removes the secrets in `names`, except those that another object still refers to. `owner` is the
// id of the node that gives them up, or empty for the globals.
void forget_secrets(const State& now, const std::set<std::string>& names, const std::string& owner,
                    Change& change);

// Gives `job` the variables of `old`, with its own copies of their secrets.
void copy_job_secrets(const State& now, const job::Job& old, job::Job& job, Change& change);

void forget_job_secrets(job::Job& job, Change& change);

// Removes the plan with the secrets that wait for it.
void drop_plan(const StoredPlan& stored, Change& change);

// Removes the secrets of jobs that are too old to be continued, in one commit per job.
void expire_job_secrets(Edit& edit);

}  // namespace clusterctl::controller
