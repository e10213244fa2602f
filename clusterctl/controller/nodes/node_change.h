// Applies the change that a job proposes to a node record.
// The function is pure.
#pragma once

#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "fleet/node.h"
#include "job/environment.h"

namespace clusterctl::controller {

Status apply(fleet::Node& node, const job::NodeChange& change, Time now);

}  // namespace clusterctl::controller
