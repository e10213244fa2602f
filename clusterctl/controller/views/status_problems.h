// Lists what needs an operator node by node, for `problems` in GET /v1/status.
// Pure; any thread.
#pragma once

#include <vector>

#include "base/json.h"
#include "catalog/catalog.h"
#include "controller/state/change.h"
#include "fleet/quorum.h"

namespace clusterctl::controller {

// `views` are the members of the quorum services in `state`.
Json status_problems(const State& state, const catalog::Catalog& catalog,
                     const std::vector<fleet::View>& views, Time now);

}  // namespace clusterctl::controller
