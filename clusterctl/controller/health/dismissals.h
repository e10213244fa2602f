// Dismisses the warnings of nodes that no health check counts (docs/states.md).
// Any thread may call it, but not with an Edit.
#pragma once

#include <string>
#include <vector>

#include "controller/state/core.h"

namespace clusterctl::controller {

// Marks the present warnings with this code, and returns the names of their nodes.
Result<std::vector<std::string>> set_dismissed(Core& core, const std::string& code, bool dismissed,
                                               const Caller& caller);

// Returns the command that silences the warning with this code, or "" if no node has one.
std::string command_to_silence(const fleet::Snapshot& fleet, const std::string& code);

}  // namespace clusterctl::controller
