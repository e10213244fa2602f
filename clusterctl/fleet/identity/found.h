// Records the machines that a discovery has logged in to, by the identity rules of a join.
// Pure; any thread.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "fleet/identity/join.h"

namespace clusterctl::fleet {

// A node with this label set to "true" is commissioned without --controller-host.
inline constexpr const char* kControllerHostLabel = "controller-host";
bool is_confirmed_controller_host(const Node& node);

struct FoundMachine {
  // The address and the login that worked, and the host group, capabilities and labels to assign.
  NodeSpec spec;
  Hardware hardware;
  Requested suggested;
  bool confirmed = false;          // An operator has confirmed its host key.
  std::string name;                // the operator's name for the node; empty: the machine's own
  std::string fallback_name;       // It is tried first if the machine's own name cannot be used.
  bool own_name_is_usable = true;  // It is not if a host group or another machine has it too.
  bool may_rename = false;         // A commission may give the machine its node's name.
};

// Adds a node, which is accepted only if the machine is confirmed, or completes the machine's node.
// Fails with kConflict, and the caller must then discard `fleet`.
Result<Admission> record_found(Snapshot& fleet, const FoundMachine& machine,
                               const std::function<std::string()>& new_id, Time now,
                               std::set<std::string>& changed);

}  // namespace clusterctl::fleet
