// These functions plan the shutdown of the whole cluster and its start. Pure; any thread.
// In between, each node that the shutdown has taken has the condition ShutDown.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

bool is_shut_down(const Node& node);
// Returns true from the first change of a shutdown until a start has let the tasks run again.
bool is_shut_down(const fleet::Snapshot& snapshot);

// Refuses work that needs a running cluster while it is shut down.
Status check_shut_down(const Context& context);
// Adds a hint at the shutdown if the refused request was meant for all nodes.
Error with_shutdown_hint(const Context& context, const NodeList& targets, Error refusal);

Result<Plan> plan_shutdown(const Context& context);
Result<Plan> plan_start(const Context& context);

}  // namespace clusterctl::plan
