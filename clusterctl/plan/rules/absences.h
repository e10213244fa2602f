// Says which nodes a plan takes away from the scheduler, and for how long. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "plan/plan.h"

namespace clusterctl::plan {

enum class Absence {
  kReturns,  // The job brings the node back.
  kOpen,     // Somebody may do that later.
  kRemoved
};
// Returns the absence of a node that goes through this kind of work.
Absence absence_in(std::string_view kind);

// Nodes that are out of service at the same time.
struct AbsentNodes {
  std::vector<std::string> ids = {};
  Absence absence = Absence::kReturns;
  bool drained = true;         // False if they restart with their tasks on them.
  std::string successor = {};  // the name of the node that replaces them
};
// Returns them for all batches, also for those that are planned later.
std::vector<AbsentNodes> absences_of(const Plan& plan);

// Returns the ids of the members that the plan removes without a drain.
std::vector<std::string> removed_undrained(const fleet::Snapshot& snapshot, const Plan& plan);

// Returns the new role of each member that the plan promotes or demotes, by id.
std::map<std::string, fleet::Role> new_roles_of(const fleet::Snapshot& snapshot,
                                                const catalog::Catalog& catalog, const Plan& plan);

// Returns true if the plan takes this target out of the cluster for good.
bool is_removed_by(const Plan& plan, const std::string& id);

}  // namespace clusterctl::plan
