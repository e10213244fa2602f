// Keeps rolling work within its end time, and lets it wait between two batches. Pure; any thread.
#pragma once

#include <chrono>
#include <optional>

#include "fleet/snapshot.h"
#include "job/job.h"

namespace clusterctl::job {

// This is the code of the nodes that were left at the end time, and of the job's warning.
inline constexpr const char* kOutOfTime = "out_of_time";

bool ran_out_of_time(const Job& job);

// Returns the time of the slowest recent batch plus a margin. A patch that has skipped all of its
// reboots has measured nothing.
std::optional<std::chrono::seconds> measured_batch_time(const Job& job);
// Returns the time that the job allows for a batch: as measured, as requested, or at usual speeds.
std::chrono::seconds expected_batch_time(const Job& job, int batch);

// Returns `now`, or the end of the wait after the last batch.
Time earliest_batch_start(const Job& job, Time now);
// Returns false if the batch would probably end after the job's end time.
bool batch_fits(const Job& job, int batch, Time start);

// Leaves out the nodes of this batch and of later ones. Returns false if the job must go on,
// because one of its nodes is half done.
bool leave_out_for_time(Job& job, int batch, const fleet::Snapshot& fleet);

}  // namespace clusterctl::job
