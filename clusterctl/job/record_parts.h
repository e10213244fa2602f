// Encodes the parts of a job's record, which to_record() joins and record_pieces.h keeps apart.
// Pure; any thread.
#pragma once

#include "base/json.h"
#include "job/job.h"

namespace clusterctl::job {

// Each of these returns some of the record's members.
Json head_fields(const Job& job);
Json request_fields(const Job& job);
Json work_fields(const Job& job);
Json later_fields(const Job& job);
Json basis_fields(const Job& job);
Json finding_fields(const Job& job);

// These return an entry of the members "stages", "nodes" and "ledger".
Json record_entry(const StageStatus& s);
Json record_entry(const NodeOutcome& n);
Json record_entry(const UndoEntry& e);

}  // namespace clusterctl::job
