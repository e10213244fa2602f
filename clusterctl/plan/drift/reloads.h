// Predicts which changes of variables a service takes without a restart (`reloads` in the catalog).
// The check of an update has the last word. Pure; any thread.
#pragma once

#include <map>
#include <string>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns Applied::restart_settings for a node that has been converged with these variables.
std::map<std::string, std::string> restart_settings_of(const fleet::Snapshot& snapshot,
                                                       const catalog::Catalog& catalog,
                                                       const Json& vars);

// Returns true if a reload is enough to give the node the value that `variable` has in `vars`.
bool is_reloaded(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                 const fleet::Node& node, const std::string& variable, const Json& vars);

// Returns true if the update only reloads services on the node, which so stays in its quorums.
bool only_reloads(const Context& context, const Node& node);

}  // namespace clusterctl::plan
