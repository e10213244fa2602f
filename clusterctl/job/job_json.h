// Converts jobs to JSON for the REST API, and to and from the record in the store.
// Pure; any thread.
#pragma once

#include <optional>

#include "base/json.h"
#include "fleet/snapshot.h"
#include "job/job.h"
#include "job/locks.h"

namespace clusterctl::job {

// `waiting` says why a queued job waits. Nodes are shown by name if the name is still known.
Json to_json(const Job& job, const fleet::Snapshot& fleet,
             const std::optional<Conflict>& waiting = std::nullopt);

Json to_record(const Job& job);
Result<Job> from_record(const Json& record);

}  // namespace clusterctl::job
