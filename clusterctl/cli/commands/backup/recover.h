// These functions make the command `cluster recover`. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/commands/job/kinds.h"

namespace clusterctl::cli {

CommandPtr make_cluster_recover(const JobKind& kind);
// Advises how to get back to three managers.
std::string after_cluster_recover(Session& session, const Json& job,
                                  const std::vector<std::string>& nodes);

}  // namespace clusterctl::cli
