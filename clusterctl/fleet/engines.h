// The versions and snapshot sizes that the nodes' engines last reported. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "fleet/snapshot.h"

namespace clusterctl::fleet {

inline constexpr const char* kEngineService = "docker";

// Returns "" if the version is not known.
std::string engine_version(const Node& node);
// Returns the version that the node runs after a job has asked for `wanted`, which may be short or
// empty. If neither its engine nor its package lists tell, the result is `wanted`.
std::string engine_version_after(const Node& node, const std::string& wanted);
// Returns the size of the largest snapshot of the swarm that a commissioned node has.
int64_t swarm_snapshot_bytes(const Snapshot& fleet);

}  // namespace clusterctl::fleet
