// Lists the fields of a job's record, in the parts that record_pieces.h keeps apart.
// Pure; any thread.
#pragma once

#include "base/json_fields.h"
#include "job/job.h"

namespace clusterctl::job {

void head_fields(JsonFields& f, Job& job);
void request_fields(JsonFields& f, Job& job);
void work_fields(JsonFields& f, Job& job);
void later_fields(JsonFields& f, Job& job);
void basis_fields(JsonFields& f, Job& job);
void finding_fields(JsonFields& f, Job& job);
void package_fields(JsonFields& f, Job& job);

// These are defined in job.cpp, beside their words.
void convert(JsonFields& f, State& state);
void convert(JsonFields& f, StageState& state);
void convert(JsonFields& f, OutcomeState& state);
void convert(JsonFields& f, UndoState& state);

// These convert an entry of the members "stages", "nodes" and "ledger".
void convert(JsonFields& f, StageStatus& stage);
void convert(JsonFields& f, NodeOutcome& node);
void convert(JsonFields& f, UndoEntry& entry);

// The record lists only the managers. This gives the other nodes of a decoded job their role.
void add_worker_roles(Job& job);

}  // namespace clusterctl::job
