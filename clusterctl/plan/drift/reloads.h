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

// Returns true if the node is intact and differs from what was applied, but only by variables that
// a reload brings. `request_vars` are those of the update.
bool needs_only_reloads(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                        const fleet::Node& node, const Json& request_vars);

// Returns true if the work is an update that causes no outage on the node. Before its check, that
// is known only for reloads, and for named services that disrupt nothing.
bool restarts_nothing(const Context& context, const Node& node);

}  // namespace clusterctl::plan
