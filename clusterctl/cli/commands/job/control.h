// The commands that control a job: cancel, pause, resume and retry.
// Single-threaded.
#pragma once

#include <vector>

#include "cli/command.h"

namespace clusterctl::cli {

std::vector<CommandPtr> make_job_controls();

}  // namespace clusterctl::cli
