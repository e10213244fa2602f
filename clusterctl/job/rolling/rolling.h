// Starts and finishes the batches of a rolling job, within the budget of unavailable workers.
// Pure; any thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/environment.h"
#include "job/job.h"

namespace clusterctl::job {

// Returns true if `stage` is the first of its batch and has not started.
bool opens_batch(const Job& job, const StageStatus& stage);

// Returns true if `stage` only verifies a converged batch. A cancel without `--now` lets it run,
// because that is the quickest way to a known state.
bool completes_batch(const Job& job, const StageStatus& stage);

// The reason why a batch must not start.
struct Stop {
  std::string reason, error, hint;
};
// Stops the job if `max_failures` nodes have failed.
std::optional<Stop> too_many_failures(const Job& job);
// Returns true if the node counts towards those failures.
bool counts_as_failure(const NodeOutcome& node);
// Stops the job if too many nodes have failed or the budget is used up. If only part of the batch
// fits, this splits it in `job.stages`. `waiting` comes from JobEnvironment::waiting_drains().
std::optional<Stop> pass_gate(Job& job, const StageStatus& stage, FleetCache& cache,
                              const std::set<std::string>& waiting);

// Returns true if a vendor's tool changes the whole batch with one command, in its own order.
bool ordered_by_tool(const Job& job, int batch);

// Returns true if the budget applies to this batch.
bool asks_budget(const Job& job, int batch);

// Checks the budget again inside the commit that takes nodes out of service (kConflict "budget").
Status check_proposal_budget(const Proposal& proposal, FleetCache& cache,
                             const std::set<std::string>& waiting);

// Marks the stage's nodes as begun and returns the changes that take them into Maintenance. If the
// budget applies, it takes the whole batch at once.
std::vector<NodeChange> begin_nodes(Job& job, const StageStatus& stage,
                                    const fleet::Snapshot& fleet, Time now);

// Returns the changes for the nodes whose batch has just succeeded.
std::vector<NodeChange> finish_batches(Job& job, const fleet::Snapshot& fleet,
                                       const catalog::Catalog& catalog);

// Takes the batches that finish_batches() has seen end out of Job::live_stages(), so that a step
// does not get slower as the job goes on.
void put_aside_ended_batches(Job& job);

// Returns a text like "3 done, 1 failed, 2 untouched".
std::string outcome_counts(const Job& job);

}  // namespace clusterctl::job
