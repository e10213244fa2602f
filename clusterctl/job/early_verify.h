// Lets the run of a site or upgrade stage do the work of the verify stage that follows it.
// This saves one start of Ansible. Only complete success counts: in every other case, and after a
// restart between the two commits, the verify stage has a run of its own.
#pragma once

#include <cstddef>
#include <optional>

#include "job/job.h"

namespace clusterctl::job {

// Returns the index of the verify stage that the run of `stage` may include.
std::optional<size_t> verify_within(const Job& job, const StageStatus& stage);

// Returns true if the stage's results say which ports are closed. A converge tries them only in a
// batch, which may run long after the check of its job.
bool tries_ports(const StageStatus& stage);

}  // namespace clusterctl::job
