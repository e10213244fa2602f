// Says in a hint which data an advised decommission deletes.
// Pure functions; any thread.
#pragma once

#include <string>

namespace clusterctl {

// Completes a hint that advises `node decommission`.
inline std::string with_decommission_loss(const std::string& hint) {
  return hint +
         " (a decommission deletes the node's containers, and keeps its volumes with content)";
}

// Completes a hint that advises `--force --i-have-powered-it-off`, which never reaches the machine.
inline std::string with_forced_removal_loss(const std::string& hint) {
  return hint +
         " (the node loses its membership for good, and commissioning it again deletes its "
         "containers)";
}

}  // namespace clusterctl
