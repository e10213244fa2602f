// Matches reports about machines to nodes, and detects moves, new hardware and identity conflicts.
// The functions change the caller's copy of the fleet, and the caller commits it. Pure; any thread.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "fleet/identity/identity.h"
#include "fleet/identity/shared_evidence.h"
#include "fleet/snapshot.h"

namespace clusterctl::fleet {

enum class Finding {
  kKnown,     // a known node at its expected address
  kMoved,     // a known node whose address was updated
  kReplaced,  // a known node on new hardware, which an operator must confirm
  kNew,       // a node was created
  kConflict,  // the report conflicts with a node; nothing was created or moved
  kIgnored    // the report has no effect, e.g. because the node was rejected
};
std::string_view word(Finding finding);

struct Recognized {
  Finding finding = Finding::kIgnored;
  std::string node;     // id, or empty
  std::string message;  // one line
};

// Normalises a label for comparison: lower case, trimmed, without a final dot.
std::string normal_label(std::string_view label);

// These process one report and add the ids of changed nodes to `changed`. `new_id` supplies the id
// of a new node.
Recognized discovered(Snapshot& fleet, const Sighting& sighting,
                      const std::function<std::string()>& new_id, Time now,
                      std::set<std::string>& changed);
Recognized disappeared(Snapshot& fleet, const Sighting& sighting, Time now,
                       std::set<std::string>& changed);

// Records a probe result. If the node disappeared while its machine was reported at another free
// address, it moves there. `answered` is the time of its last answer.
void record_presence(Snapshot& fleet, const std::string& id, Presence presence, Time now,
                     std::set<std::string>& changed, std::optional<Time> answered = std::nullopt);

// Acts on `row`, the comparison of `seen` with the accepted identity: sets or clears
// HardwareReplaced, sets NeedsVerification, and merges new evidence. Returns true on a change.
bool apply_comparison(Node& node, const LikenessRow& row, const Identity& seen,
                      const std::string& job, Time now);
// Merges the usable values of `seen` into the accepted identity, unless replaced hardware awaits
// confirmation. Returns true on a change.
bool merge_identity(Node& node, const Identity& seen);
// Forgets that another machine reported the node's address, if `likeness` shows that the node's own
// machine is there. Returns true on a change.
bool clear_address_claim(Node& node, Likeness likeness);
bool serial_is_shared(const Snapshot& fleet, const Identity& a, const Identity& b);

// Compares the node's newly recorded hardware and host key with its accepted identity. Pass the
// fleet's `evidence` to speed up calls for many nodes.
void recognize_facts(Snapshot& fleet, const std::string& id, const std::string& job, Time now,
                     std::set<std::string>& changed, const SharedEvidence* evidence = nullptr);

// Recomputes IdentityConflict for `ids`, for nodes with the same identity, and for nodes that have
// the condition.
void settle_conflicts(Snapshot& fleet, const std::set<std::string>& ids, Time now,
                      std::set<std::string>& changed);
// Returns false if this change to a node cannot start, end or reword any identity conflict, so that
// settle_conflicts and its search through the whole fleet are not needed.
bool may_affect_conflicts(const Node& before, const Node& after);
// Returns true if the hardware facts in `after` only repeat what was known and accepted, so that
// neither recognize_facts() nor settle_conflicts() has anything to do for the node.
bool repeats_identity(const Node& before, const Node& after);

// Accepts the last observed hardware as the node's identity.
Status confirm_hardware(Snapshot& fleet, const std::string& id, Time now,
                        std::set<std::string>& changed);

// Records a change of address. A commissioned node gets NeedsVerification, because other members
// may still have the old address.
void note_move(Node& node, const std::string& from, Time now);
// Renames an uncommissioned node. Fails with kInvalid, or kConflict "commissioned" or "name_taken".
Status rename_node(Snapshot& fleet, const std::string& id, const std::string& name,
                   std::set<std::string>& changed);

// Returns a hint on how to resolve the node's IdentityConflict.
std::string conflict_hint(const Node& node);
// Returns the problem "no_reachable_manager". Its message is `silent`, unless an identity conflict
// is what rules out a reachable manager.
Problem no_manager_to_ask(const std::vector<const Node*>& managers, std::string silent);
// Returns the doubt about the identity of this node that forbids changing it, if there is one.
// A node that `leaves` the cluster need not have its new hardware confirmed.
std::optional<Problem> identity_block(const Node& node, bool leaves);

}  // namespace clusterctl::fleet
