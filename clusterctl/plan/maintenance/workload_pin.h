// These functions plan work that asks all members of the swarm about the data of services.
// Pure; any thread.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

// Returns the node of the request's `to`, or null if it names none. That node may be dead.
Result<const Node*> chosen_node(const Context& context);

// Builds a stage on all members that answer. The first one is the manager through which it works.
Result<Stage> stage_on_members(const Context& context, const char* stage_name);

// Plans a job with such a stage for the request's services. Its only node is that manager.
Result<Plan> plan_placing(const Context& context, const char* stage_name, const Node* to);

}  // namespace clusterctl::plan
