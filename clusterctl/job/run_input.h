// Builds the input of a stage's playbook run from the plan, the current fleet and the secrets.
// Any thread.
#pragma once

#include "ansible/render.h"
#include "base/error.h"
#include "job/environment.h"
#include "job/job.h"

namespace clusterctl::job {

Result<ansible::RunInput> make_run_input(const Context& context, const Job& job,
                                         const StageStatus& stage, const std::string& run_id);

// This is the same for a run whose hosts are nodes (job/run_hosts.h).
Result<ansible::RunInput> make_node_input(const Context& context, const Job& job,
                                          const StageStatus& stage, const std::string& run_id);

// Records in the job the variables with which a converging stage is about to run.
void note_rendered(Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                   const catalog::Catalog& catalog);

}  // namespace clusterctl::job
