// These functions ask the managers before a recovery: once for its plan, and again in its job.
// Any thread may call them, but not with an Edit.
#pragma once

#include <optional>

#include "base/error.h"
#include "job/job.h"
#include "plan/backup/recovery.h"

namespace clusterctl::controller {

class Core;

// Runs assess.yml on all managers. Returns nullopt for a preview without `look`.
Result<std::optional<plan::Assessments>> assess_for(Core& core, const plan::Request& request);

// This hook stops the job if the reports of its stage `assess` speak against the recovery.
Status judge_assessment(Core& core, const job::Job& job, const job::StageStatus& stage);

}  // namespace clusterctl::controller
