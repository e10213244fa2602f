// An index of the nodes that share a serial, UUID or other identifier with another node.
// Only these can be the same machine, so few comparisons remain even among thousands of nodes.
// Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "fleet/snapshot.h"

namespace clusterctl::fleet {

class SharedEvidence {
 public:
  // Indexes both the accepted and the observed identity of each node.
  explicit SharedEvidence(const Snapshot& fleet);
  // Returns false if no other node can be the same machine.
  bool of_node(const std::string& id) const { return nodes_.count(id) != 0; }
  // Returns true if several nodes have this serial.
  bool of_serial(std::string_view serial) const;

 private:
  std::set<std::string> nodes_;
  std::set<std::string> serials_;
};

}  // namespace clusterctl::fleet
