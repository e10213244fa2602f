// Explains why a node that should be in service cannot be commissioned yet (condition Pending).
// Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "catalog/catalog.h"
#include "fleet/snapshot.h"

namespace clusterctl::plan {

// Returns true if the node is accepted, is allocated as in-service and has a host group or
// capabilities that place it, but is neither commissioned nor replaced.
bool waits_for_service(const catalog::Catalog& catalog, const fleet::Node& node);

// Returns, in one line, why commissioning this node alone would be refused now. Returns nullopt if
// it would be accepted or the node is not waiting for it.
std::optional<std::string> why_pending(const fleet::Snapshot& snapshot,
                                       const catalog::Catalog& catalog, const fleet::Node& node);

// Computes why_pending for many nodes. It reduces the fleet once to the nodes that matter.
class PendingReasons {
 public:
  PendingReasons(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog);
  std::optional<std::string> of(const fleet::Node& node);

 private:
  const catalog::Catalog& catalog_;
  fleet::Snapshot relevant_;
};

// Returns a cache key for why_pending, made from the last known state of the managers. While the
// key is unchanged, so are the answers for unchanged nodes. It does not cover globals, cluster
// settings or removed nodes.
std::string pending_key(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog);

}  // namespace clusterctl::plan
