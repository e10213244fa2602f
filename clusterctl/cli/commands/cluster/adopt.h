// The command `cluster adopt`, which takes over a running swarm. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/job/kinds.h"

namespace clusterctl::cli {

CommandPtr make_cluster_adopt(const JobKind& kind);
// Returns the step to suggest after the job has succeeded.
std::string after_adoption(Session& session, const Json& job,
                           const std::vector<std::string>& nodes);

}  // namespace clusterctl::cli
