// Checks and writes node records, with their events, for all parts that change nodes.
// These functions add to a change; none of them commits.
#pragma once

#include <set>
#include <string>

#include "base/error.h"
#include "catalog/catalog.h"
#include "controller/state/change.h"
#include "controller/state/edit.h"
#include "fleet/node.h"
#include "fleet/snapshot.h"

namespace clusterctl::controller {

// Returns a request with the stored names in place of plain ones (vars/stored_names.h).
Json with_stored_names(const Core& core, Json request);

// Checks that the catalog has the host group. An empty name passes.
Status check_host_group(const catalog::Catalog& catalog, const std::string& group);

// Checks that a node's name is not the name of a host group.
Status check_not_reserved(const catalog::Catalog& catalog, const std::string& name,
                          std::string hint = "choose another name");

// Fails with kConflict "busy" if the node is in a job that has started and not ended, or, with
// `also_queued`, in a queued job.
Status check_not_worked_on(const Edit& edit, const fleet::Node& node, bool also_queued);

// Adds an event for each difference between two records of a node. `job` is an id or empty.
void add_node_events(Change& change, const fleet::Node& before, const fleet::Node& after,
                     const std::string& job);

// Returns the node's record from the edit's change, or else the stored one, or else null. The
// pointer is valid until the next commit.
const fleet::Node* latest_record(const Edit& edit, const std::string& id);

// Settles identity conflicts in `fleet`, the caller's working copy. Then it adds the `changed`
// nodes (ids), and those whose conflicts changed, to the edit with their events.
void put_changed_nodes(Edit& edit, fleet::Snapshot& fleet, std::set<std::string> changed);

// Removes the node and its secrets, and leaves a tombstone if it still needs a cleanup. `job` is
// the id of the job that removes it, or empty.
void remove_record(Edit& edit, const fleet::Node& node, const std::string& job);

}  // namespace clusterctl::controller
