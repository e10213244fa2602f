// Sets the global variables, which apply to all nodes.
// Any thread may call it.
#pragma once

#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"
#include "controller/state/request_options.h"

namespace clusterctl::controller {

class Core;

class Globals {
 public:
  explicit Globals(Core& core) : core_(core) {}

  // Replaces all variables, or with `merge` only the given ones, where null removes a variable.
  // Returns warnings about rules that the change breaks and names that no role knows. `if_match`
  // holds revisions of the globals.
  Result<std::vector<Problem>> set(const Json& given, bool merge, const IfMatch& if_match,
                                   const Caller& caller);

 private:
  Core& core_;
};

}  // namespace clusterctl::controller
