// Finds the failure domains that hold the managers' majority or the whole registry.
// Plans warn of them, and a health check reports them. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

struct SharedDomain {
  std::string who;  // "managers" or "registry nodes"
  NodeList nodes;   // those of them in the domain
  std::string message;
  std::string advice;         // It names the nodes to take instead, or says that there are none.
  std::string commands = {};  // They follow the advice, if anything can be done.
  Json request = {};          // the job that begins the remedy, if the remedy is complete

  std::string hint() const { return commands.empty() ? advice : advice + ": " + commands; }
};

// Looks at the cluster as it is.
std::vector<SharedDomain> shared_domains(const fleet::Snapshot& snapshot,
                                         const catalog::Catalog& catalog);

// Replaces the warnings "shared_chassis" by those for the cluster that all of `plans` leave. Plans
// that neither add, move nor remove a manager or a registry node get none.
void warn_of_shared_chassis(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                            const std::vector<const Plan*>& plans, std::vector<Problem>& warnings);
void drop_shared_chassis(std::vector<Problem>& warnings);

}  // namespace clusterctl::plan
