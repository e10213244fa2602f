// Plans the jobs that bring the nodes of a fleet document to their desired state.
// Internal to this room.
#pragma once

#include <string>
#include <vector>

#include "fleet/problems.h"
#include "plan/apply/difference.h"

namespace clusterctl::plan {

// A node that the document names or removes.
struct Target {
  std::string id;
  fleet::NodeSpec spec;  // the desired spec, including fields that only a job may change
  bool leaves = false;   // the node must be decommissioned and removed
};

// Adds steps and warnings to `out`. `out.after` must already hold the changed records.
void add_steps(const JobEnvironment& around, const DesiredFleet& wanted,
               const std::vector<Target>& targets, Difference& out, fleet::Problems& problems);

// Returns true if the job takes some of its nodes out of the cluster.
bool may_remove_nodes(const Busy& busy);

}  // namespace clusterctl::plan
