// Reads the warnings of nodes from a run's facts, and puts them into the result of a job.
// Pure; any thread.
#pragma once

#include <string>

#include "base/json.h"
#include "fleet/snapshot.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// `listed` is the node's fact `clusterctl_warnings`, or null. A malformed entry is left out.
// Reads the warnings in a service's verify fact, and those in `listed` that verify finds too.
fleet::WarningReport verify_warnings(const Json& fact, const Json* listed,
                                     const std::string& service);
// Reads all entries of one service from `listed`.
fleet::WarningReport check_warnings(const Json* listed, const std::string& service);

// Adds a stage's warnings that are marked `once` to the job. They say what this job does with a
// node, so the node does not keep them. Those with the code `freed` are results.
void add_notices(Job& job, const StageStatus& stage, const ansible::RunResult& result);

// Fails the nodes that have a warning marked `fault`, if verifying is all that the job does.
void fail_for_faults(const Job& job, StageOutcome& outcome);

// Fails the nodes that come back from a reboot or a maintenance with a vital port closed, unless
// it was known to be closed before. The failure names the port, and the node gets no warning.
void fail_for_cut_network(const Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                          StageOutcome& outcome);

// Adds the present warnings of the nodes that the job has checked or verified to its own.
void add_node_warnings(Job& job, const fleet::Snapshot& fleet);

}  // namespace clusterctl::job
