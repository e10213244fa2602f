// Names the command that follows `cluster init`. Single-threaded.
#pragma once

#include <string>

#include "cli/session.h"

namespace clusterctl::cli {

// `node` is this machine's name as a node, or empty, and `record` is that node's record.
void print_step_after_init(Session& session, const fs::path& root, const std::string& node,
                           const Json& record);

}  // namespace clusterctl::cli
