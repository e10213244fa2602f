// Computes the changes to the records of nodes when the whole cluster is shut down and started.
// Pure; any thread.
#pragma once

#include <vector>

#include "job/environment.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Gives all nodes of the job the condition ShutDown, before its first change.
std::vector<NodeChange> begin_shutdown(const Job& job, const fleet::Snapshot& fleet, Time now);

// Records that the nodes which the stage has switched off no longer answer.
void note_halted(const StageStatus& stage, StageOutcome& outcome);

// Removes the condition after a start, and from a node that the shutdown has found dead.
void settle_shutdown(const Job& job, const NodeOutcome& n, const fleet::Node& node,
                     NodeChange& change);

// Returns true if the job has let the tasks run again, and all of them could go to their nodes.
bool has_started_all_tasks(const Job& job);

// Says how to go on if the job has failed and the cluster still counts as shut down.
void tell_way_out_of_shutdown(Job& job, const fleet::Snapshot& fleet);

}  // namespace clusterctl::job
