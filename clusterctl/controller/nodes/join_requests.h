// Handles the requests of machines to join and to leave the fleet.
// The admission rules are in fleet/identity/join.h. Any thread may call it.
#pragma once

#include <string>

#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"
#include "fleet/identity/join.h"
#include "fleet/node.h"

namespace clusterctl::controller {

class Core;
class JoinTokens;

// The answer to a machine that joins.
struct Joined {
  fleet::Node node;
  fleet::Admission admission;
  std::string leave_secret;  // returned only once; empty in a dry run
};

class JoinRequests {
 public:
  JoinRequests(Core& core, const JoinTokens& tokens) : core_(core), tokens_(tokens) {}

  // Takes the body of POST /v1/join. Fails with kUnauthenticated without a valid token, otherwise
  // with kInvalid or kConflict. A refusal does not use up the token. A conflict is recorded as an
  // event, and another host key also as a condition of the node.
  Result<Joined> join(const Json& body, const Trace& trace = {});
  // Takes the body of POST /v1/join/leave: {"node", "secret", "dry_run"}. Returns true if the
  // machine is no longer a member. Otherwise operators see its request as a condition of the node.
  // A dry run only reports whether the machine is already out.
  Result<bool> leave(const Json& body, const Trace& trace = {});

 private:
  Core& core_;
  const JoinTokens& tokens_;
};

}  // namespace clusterctl::controller
