// Records when a job drains a node or moves the virtual address, and undoes that after a failure.
// Each entry is stored before the run that makes the change starts. So even after a crash the next
// stepper knows what may have changed. Pure; any thread.
#pragma once

#include <optional>

#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "job/evaluate.h"
#include "job/job.h"

namespace clusterctl::job {

// Returns true if the node has not succeeded, and is to be as it was before the job.
bool needs_undo(const Job& job, const std::string& node);

// Adds an entry for each target that `stage` is about to change.
void record_changes(Job& job, const StageStatus& stage, const fleet::Snapshot& fleet);

// Marks the entries as done or undone after `stage` has ended.
void settle_changes(Job& job, const StageStatus& stage, const StageOutcome& outcome);

// Records that the node has another availability than the job's last stage was to give it. Returns
// false if the job has not changed its availability.
bool note_availability_instead(Job& job, const std::string& node, fleet::Availability reached);
// Records that a node which an earlier job has drained is active. No undo takes that back.
void note_activation(Job& job, const std::string& node);
// Returns the availability that the job has recorded for the node, or else `wanted`.
fleet::Availability reached_availability(const Job& job, const std::string& id,
                                         fleet::Availability wanted);

// Sets NeedsVerification if a change of the node could not be undone.
void mark_failed_undo(const Job& job, const NodeOutcome& n, Time now, NodeChange& change);

// Returns the stage that undoes the open entries of nodes that did not succeed. There is none if
// nothing is open, keep_on_failure is set, or no manager is left to ask. An interrupted attempt is
// repeated, and a failed one is retried through another manager.
std::optional<StageStatus> undo_stage(const Job& job, const fleet::Snapshot& fleet,
                                      const catalog::Catalog& catalog);

// Marks each entry that is still open at the end of the job as kept or failed.
void close_undo_steps(Job& job);

// Returns the availability that the node really has during `stage`. Playbooks need it, or else
// converging a drained node would put it back to work.
fleet::Availability availability_during(const Job& job, const StageStatus& stage,
                                        const fleet::Node& node);

}  // namespace clusterctl::job
