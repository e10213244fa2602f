// Asks a manager for its members and looks at each of them with describe.yml, outside any job.
// It changes no machine and no record, and takes seconds to minutes. Any thread, without an Edit.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "base/error.h"
#include "base/json.h"
#include "fleet/node.h"
#include "plan/rules/adoption_report.h"

namespace clusterctl::controller {

class Core;

// This is the body of POST /v1/adoptions.
struct AdoptionRequest {
  std::string address;  // of a manager, or the name of its node
  fleet::Ssh ssh;       // for the machines that are no nodes; the host key is the manager's
  bool names_port = false;
  bool known_only = false;  // Members that are no nodes get no login.
};
Result<AdoptionRequest> parse_adoption(const Json& body);

Result<plan::SwarmFindings> look_at_swarm(Core& core, const AdoptionRequest& request,
                                          const std::stop_token& stop);

}  // namespace clusterctl::controller
