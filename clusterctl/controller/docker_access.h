// Describes how Docker on a workstation reaches the cluster and its registry.
// The functions read the state and the registry's files on the controller. Any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl::controller {

class Core;

struct DockerAccess {
  Json context;  // the answer of GET /v1/docker-context, without its warnings
  std::vector<Problem> warnings;
};

// The context leads to `node`. Without one, it leads to the managers' virtual address, or else to
// one manager. It holds no secret.
Result<DockerAccess> docker_access(const Core& core, const std::optional<std::string>& node);

// Returns {"address", "username", "password"} of the account that the nodes use. It fails for a
// registry outside the cluster, whose accounts are not ours to hand out.
Result<Json> registry_login(const Core& core);

}  // namespace clusterctl::controller
