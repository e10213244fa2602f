// Stops a rolling job if something that worked before a batch does not work after it.
// The roles note and compare what works; the job keeps their note between runs. Pure; any thread.
#pragma once

#include <optional>

#include "ansible/events.h"
#include "job/job.h"
#include "job/rolling/rolling.h"

namespace clusterctl::job {

// Returns the note for a run that reads it, and the nodes that later batches will take.
Json variables_of_gate(const Job& job, const StageStatus& stage);

// Returns the ids of the nodes on which a container or a unit had not come back, if they answer.
std::vector<std::string> nodes_to_ask_again(const Job& job, const StageStatus& stage,
                                            const fleet::Snapshot& fleet);

// Keeps the note of an ended run, and what it has found missing. If the run has refused to begin
// its batch for that, the job stops at once, and its nodes are not to blame.
void record_what_works(Job& job, const StageStatus& stage, const ansible::RunResult& result);

// Returns why the job must not go on to `next`, which is null after the last stage.
std::optional<Stop> stop_for_missing_services(const Job& job, const StageStatus* next);

// Returns why a job fails whose nodes have all succeeded: data is in danger, or the end of a
// maintenance has not brought a container back.
std::optional<Stop> stop_at_end(const Job& job);

}  // namespace clusterctl::job
