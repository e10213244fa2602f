// These functions add, change and remove BMCs. A password goes only below `secrets/`.
// Any thread may call them, but not with an Edit.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"
#include "controller/state/idempotency.h"

namespace clusterctl::controller {

class Core;

// Both queue a scan in the same commit. They return the BMC as the API shows it, with that "job".
Result<Json> add_bmc(Core& core, const Json& body, const Caller& caller, Idempotency& idempotency);
Result<Json> update_bmc(Core& core, std::string_view name, const Json& body, const Caller& caller);

// Forgets the BMC, its password and its machines.
Status remove_bmc(Core& core, std::string_view name, const Caller& caller);

}  // namespace clusterctl::controller
