// The rules for nodes and clusters that `cluster adopt` has taken over (docs/adopt.md).
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns the name of the service that places work on the nodes.
std::string scheduler_name(const catalog::Catalog& catalog);

// Returns true if the cleanups of such a job delete volumes that have content. Its undo never does.
bool cleanup_wipes(const Request& request, std::string_view kind);

// Returns true if the request deletes what an adopted node holds. The `wipe` of a replacement is
// meant for the new machine, so it never does.
bool wipes_adopted(const Request& request, const Node& node);
// Returns true if the node leaves the cluster in this plan and keeps its engine and volumes.
bool keeps_adopted_engine(const Request& request, const Plan& plan, const Node& node);
// Returns the sentences in which a plan says what becomes of its adopted nodes.
std::vector<std::string> notes_on_adopted(const fleet::Snapshot& snapshot, const Request& request,
                                          const Plan& plan);

// Reports the members that are not adopted, if the fleet's last managers are to leave their swarm.
std::optional<Problem> check_unadopted_members(const Context& context, const NodeList& leaving);

// Turns into warnings the refusals that describe how an adopted node was found.
fleet::Findings tolerate_as_found(const Context& context, const fleet::Findings& findings);

// Returns true if the value is, or contains, a reference to a secret.
bool refers_to_secret(const Json& value);

// Returns the variable clusterctl_note, from which a later adoption learns what a node was for.
Json note_for_node(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                   const Node& node, const std::string& host_group,
                   const std::vector<std::string>& capabilities);

}  // namespace clusterctl::plan
