// Two tables say what happens with the result of a stage.
// One has the checks that it must pass, and one the steps that enter it into the job. Pure.
#pragma once

#include "job/evaluate.h"

namespace clusterctl::job {

// Adds a failure to `outcome` for each target that does not pass. The column `proof` of the stage's
// type selects the checks.
void check_result(const Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                  const catalog::Catalog& catalog, StageOutcome& outcome);

enum class Moment {
  kBeforeVerdict,  // The stage does not have its state and reports yet.
  kBeforeCommit,
  kAfterCommit  // The fleet has what the run has observed, and the outcome no longer has it.
};

struct TakenResult {
  Job& job;
  StageStatus& stage;
  const fleet::Snapshot& fleet;
  const catalog::Catalog& catalog;
  const EndedRun& run;
  StageOutcome& outcome;
};

// Runs the steps of this moment, in the order of the table.
void take_result(Moment moment, const TakenResult& result);

}  // namespace clusterctl::job
