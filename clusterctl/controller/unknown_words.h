// Words in a wish that nobody knows and that are probably mistyped: one rule for each way in.
// Capabilities that nearly are known ones are refused; other words are the operator's own.
// Variables that no role knows are warnings. Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "plan/wanted.h"

namespace clusterctl::controller {

// kInvalid "unknown_capability" with the known one that is meant. A word that a node carries
// already passes: somebody has chosen it.
Status check_capabilities(const std::vector<std::string>& wanted, const catalog::Catalog& catalog,
                          const fleet::Snapshot& fleet);

// `known`: the variables of all roles; empty: nothing can be said.
std::vector<Problem> unknown_variables(const Json& vars, const std::set<std::string>& known);
// Adds the same for the variables that get a value by `difference`, each once.
void warn_of_unknown_variables(plan::Difference& difference, const std::set<std::string>& known);

}  // namespace clusterctl::controller
