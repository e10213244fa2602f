// Decides when the labels of a node go out to the scheduler, which only a job does.
// A commission sends them before the node takes work, and an update when they have changed. A node
// of an earlier release has no record of sent labels, so only a requested update sends them. Pure.
#pragma once

#include <optional>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns true if the labels have changed since they were sent.
bool labels_drift(const Node& node);

// Returns true if one of these services takes labels.
bool takes_labels(const catalog::Catalog& catalog, const std::vector<std::string>& services);

// Returns the stage that sends the labels of those nodes that need it, if a manager can be asked.
std::optional<Stage> labels_stage(const Context& context, const NodeList& nodes);

// Returns the host variable clusterctl_scheduler_labels, or null if the node has no labels to keep.
// Unless the run `sends` labels, it only restores those that the node was given.
Json labels_variable(const Node& node, bool sends);
// The same for a node that joins to replace another. It also inherits the labels that others have
// set in the scheduler, and gets those that pin data only together with that data.
Json labels_of_successor(const Node& node, const Node& predecessor);

}  // namespace clusterctl::plan
