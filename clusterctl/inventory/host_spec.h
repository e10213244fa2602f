// Conversion of one host's inventory variables to a node spec. Internal to this room.
#pragma once

#include <string>

#include "inventory/sources.h"

namespace clusterctl::inventory {

// Builds the spec. `connection` holds all variables that apply to the host and supplies the
// ansible_* and clusterctl_* settings. `vars` become the node's own variables. Problems and notes
// are added to `sources`.
Json host_spec(const std::string& name, const Json& connection, const Json& vars, Sources& sources);

// Returns `vars` without connection settings and the controller's own names. Reports names and
// values that cannot be kept: `what` names their place, and `node` is the host or "".
Json plain_vars(const Json& vars, const std::string& what, const std::string& node,
                Sources& sources);

}  // namespace clusterctl::inventory
