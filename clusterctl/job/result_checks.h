// Applies the checks that a stage's result must pass beyond its own facts.
// The column `proof` of the stage's type selects them. Pure.
#pragma once

#include "job/evaluate.h"

namespace clusterctl::job {

// Adds a failure to `outcome` for each target that does not pass.
void check_result(const Job& job, const StageStatus& stage, const fleet::Snapshot& fleet,
                  const catalog::Catalog& catalog, StageOutcome& outcome);

}  // namespace clusterctl::job
