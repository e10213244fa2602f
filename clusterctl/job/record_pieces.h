// Splits the record of a job that is under way, so that a step stores only what it has changed.
// The head has the job's own key, and each piece has a name below it. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/error.h"
#include "base/json.h"
#include "job/job.h"

namespace clusterctl::job {

// A job that is short, waits or has ended is one record, as to_record() makes it.
bool is_stored_in_pieces(const Job& job);

struct Pieces {
  Json head;
  std::map<std::string, std::optional<Json>> changed;  // by name; nullopt: remove
};
// `stored` is the job whose pieces the store holds, or null if it holds none.
Pieces to_pieces(const Job& job, const Job* stored);

// Returns true if the record with a job's own key needs its pieces.
bool is_head(const Json& record);
// Decodes the job with this key of the store. The error names the piece that is damaged or missing.
Result<Job> from_pieces(const std::string& key, const Json& head,
                        const std::map<std::string, Json>& pieces);

}  // namespace clusterctl::job
