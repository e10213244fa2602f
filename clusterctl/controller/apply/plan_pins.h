// Pins record the state that a stored plan was made for, so that a stale plan is refused.
// The functions are pure.
#pragma once

#include <string>

#include "base/error.h"
#include "controller/state/change.h"
#include "controller/state/stored_plan.h"
#include "fleet/node.h"
#include "fleet/snapshot.h"
#include "plan/apply/difference.h"

namespace clusterctl::controller {

std::string globals_digest(const fleet::Snapshot& fleet);

// `node` is null if the plan adds the node; it will then get `new_id`.
Pin pin_of(const fleet::Node* node, const std::string& new_id);

// Reduces the plan to the nodes that `d` affects and pins them. Other nodes may change freely.
void pin_affected(StoredPlan& stored, const plan::Difference& d, const State& now);

// Fails with kStale "plan_stale" if pinned nodes or the globals have changed, and names them all.
Status check_pins(const StoredPlan& stored, const State& now);

}  // namespace clusterctl::controller
