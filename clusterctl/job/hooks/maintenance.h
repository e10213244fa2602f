// Computes the changes to a node's record when a maintenance or a reboot starts and ends.
// Pure; any thread.
#pragma once

#include "fleet/snapshot.h"
#include "job/environment.h"
#include "job/job.h"

namespace clusterctl::job {

bool is_maintenance(const Job& job);

// Returns the maintenance record for the start of the node's batch. An existing record keeps its
// old availability, so that the node finally gets back the one that it had at first.
fleet::Maintenance begin_maintenance(const Job& job, const fleet::Node& node, Time now);

// Returns true if an earlier job has handed the node's services over to other nodes.
bool has_handed_over(const Job& job, const fleet::Node& node);

// Returns true if the node may have rebooted and was not verified afterwards. It then stays in
// maintenance, and nothing is undone.
bool stays_in_maintenance(const Job& job, const NodeOutcome& n);

// Returns true if the node is back from its reboot and has failed the verification, which
// `maintenance exit` repeats.
bool came_back_faulty(const Job& job, const NodeOutcome& n);

// Returns the change for a node whose outcome is final.
NodeChange maintenance_change(const Job& job, const NodeOutcome& n, const fleet::Node& node,
                              Time now);
// Names the nodes that an ended reboot leaves in maintenance, and the command that ends it.
void tell_way_out_of_maintenance(Job& job, const fleet::Snapshot& fleet,
                                 const std::vector<NodeChange>& changes);

}  // namespace clusterctl::job
