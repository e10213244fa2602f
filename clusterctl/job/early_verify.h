// Lets the run of a site stage do the work of the verify stage that follows it.
// This saves one start of Ansible. Only complete success counts: in every other case, and after a
// restart between the two commits, the verify stage has a run of its own.
#pragma once

#include <cstddef>
#include <optional>

#include "job/job.h"

namespace clusterctl::job {

// Returns the index of the verify stage that the run of `stage` may include.
std::optional<size_t> verify_within(const Job& job, const StageStatus& stage);

}  // namespace clusterctl::job
