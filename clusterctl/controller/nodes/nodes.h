// Adds, changes, renames and removes nodes at an operator's request.
// `ref` is a node's name or id. A dry run returns the result without storing it. Any thread may
// call it.
#pragma once

#include <string_view>

#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"
#include "controller/state/idempotency.h"
#include "controller/state/request_options.h"
#include "fleet/node.h"

namespace clusterctl::controller {

class Core;

class Nodes {
 public:
  explicit Nodes(Core& core) : core_(core) {}

  // A repeated idempotency key returns the current record of the node that it created.
  Result<fleet::Node> add(const Json& body, const Caller& caller,
                          Idempotency* idempotency = nullptr);
  Result<fleet::Node> patch(std::string_view ref, const Json& given, const IfMatch& if_match,
                            const Caller& caller);
  Status remove(std::string_view ref, const IfMatch& if_match, const Caller& caller);
  // Accepts the hardware that was last seen as the node's own. Fails with kConflict if there is
  // nothing to confirm.
  Result<fleet::Node> confirm_hardware(std::string_view ref, const IfMatch& if_match,
                                       const Caller& caller, bool dry_run = false);
  // `body` is {"name"}. A node that is commissioned or in a job cannot be renamed.
  Result<fleet::Node> rename(std::string_view ref, const Json& body, const IfMatch& if_match,
                             const Caller& caller, bool dry_run = false);

 private:
  Core& core_;
};

}  // namespace clusterctl::controller
