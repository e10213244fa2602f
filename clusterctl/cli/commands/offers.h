// Asks the daemon which versions of a service are on offer. Single-threaded.
// `choice` has the members by which a job's request chooses its nodes, or none for all nodes.
#pragma once

#include <string>

#include "cli/session.h"

namespace clusterctl::cli {

// Lets the nodes read their package lists. Returns kExitOk unless the user has stopped watching.
Result<int> refresh_offers(Session& session, Json choice, bool shows_progress);

// Returns the versions to choose from, the best first, or null if the nodes have not told them.
Result<Json> offers_of(Session& session, const std::string& name, Json choice);

// Returns true if the swarm runs a service of this name.
bool is_workload(Session& session, const std::string& name);

}  // namespace clusterctl::cli
