// A MachineIndex matches nodes to the machines that scans have found, by serial number and UUID.
// A match only says which BMC to ask: that BMC's answer is compared again before each order
// (docs/hardware.md). The snapshot must outlive the index. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "fleet/power/bmcs.h"

namespace clusterctl::fleet {

struct MachineMatch {
  std::vector<const Machine*> claims;  // the machines that have the node's serial, or its UUID
  std::string doubt;                   // It says why none of them counts, or is empty.
  const Machine* machine() const { return claims.empty() || !doubt.empty() ? nullptr : claims[0]; }
};

class MachineIndex {
 public:
  explicit MachineIndex(const Snapshot& snapshot);
  // This index answers only for the nodes with these ids, and is quicker if they are few.
  MachineIndex(const Snapshot& snapshot, const std::vector<std::string>& ids);

  // A node that is not accepted matches nothing, because it could claim any serial.
  MachineMatch of(const Node& node) const;

  // Returns the node's machine, or the problem "no_bmc" or "wrong_machine".
  std::expected<const Machine*, Problem> require(const Node& node) const;

 private:
  // A key is a usable serial or UUID. Only machines without a serial are listed by their UUID.
  std::map<std::string, std::vector<const Machine*>> machines_;
  std::map<std::string, std::vector<const Node*>> nodes_;
};

// Returns all machines with their nodes, as the API lists them.
Json machines_view(const Snapshot& snapshot);

}  // namespace clusterctl::fleet
