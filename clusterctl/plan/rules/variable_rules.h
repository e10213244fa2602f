// The rules that the variables of nodes in service must keep.
// An update refuses to apply variables that break one, so whoever sets them is warned at once.
// Pure; any thread.
#pragma once

#include <vector>

#include "plan/context.h"
#include "plan/drift/updated_services.h"

namespace clusterctl::plan {

// An update removes services that are no longer desired. That must not happen to a quorum member.
std::vector<Problem> check_members_stay(const Context& context, const UpdatedServices& services,
                                        const Node& node);

// An update goes node by node, so it cannot change the version of a service whose own tool upgrades
// many nodes at once.
std::vector<Problem> check_versions_stay(const Context& context, const UpdatedServices& services,
                                         const Node& node);

// Applies the placement rules that read variables to nodes that keep their group and role.
fleet::Findings check_variables(const Context& context, const UpdatedServices& services,
                                const NodeList& nodes);

// Returns one warning for each rule that the variables in `after` break and those in `before` kept.
// It does not refuse, because a change of several variables may pass through such a state.
std::vector<Problem> newly_broken_rules(const fleet::Snapshot& before, const fleet::Snapshot& after,
                                        const catalog::Catalog& catalog);

}  // namespace clusterctl::plan
