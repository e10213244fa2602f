// Gives a node its former version back after its upgrade has failed.
// The stage `fetch` has kept that version on the node, and has reported it. Pure; any thread.
#pragma once

#include <optional>
#include <string_view>

#include "catalog/catalog.h"
#include "job/job.h"

namespace clusterctl::job {

// This is the value of NodeOutcome::cleanup once the node is healthy with its former version.
inline constexpr std::string_view kRolledBack = "rolled back";

// Returns the stage for the failed nodes that have had none yet, if the service allows it.
std::optional<StageStatus> rollback_stage(const Job& job, const catalog::Catalog& catalog);

}  // namespace clusterctl::job
