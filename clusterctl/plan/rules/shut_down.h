// Recognises a cluster that is shut down, and refuses work that needs it to run. Pure; any thread.
// Until the start, each node that the shutdown has taken has the condition ShutDown.
#pragma once

#include "plan/context.h"

namespace clusterctl::plan {

bool is_shut_down(const Node& node);
// Returns true from the first change of a shutdown until a start has let the tasks run again.
bool is_shut_down(const fleet::Snapshot& snapshot);

Status check_shut_down(const Context& context);

}  // namespace clusterctl::plan
