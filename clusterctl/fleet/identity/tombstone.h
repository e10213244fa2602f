// Tombstones remember nodes that were removed without a cleanup, in case their machines return.
// Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "fleet/snapshot.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::fleet {

// Returns nullopt if the node needs no cleanup.
std::optional<Tombstone> tombstone_of(const Node& node, Time now);

// Returns the tombstone that matches this node, or nullptr. The machine id decides if both sides
// have one, because a reinstalled machine has no leftovers on its disk. Otherwise the system UUID
// decides, and failing that the name or address.
const Tombstone* find_tombstone(const Snapshot& snapshot, const Node& node);

// Sets NotCleaned on an uncommissioned node that has a tombstone. Returns true on a change.
bool mark_returned(const Snapshot& snapshot, Node& node, Time now);

void convert(JsonFields& f, Tombstone& tombstone);

}  // namespace clusterctl::fleet
