// Chooses the peers that a node tries through the overlay networks, and keeps the results.
// The work and the number of failures that are followed do not grow with the fleet.
// Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "fleet/overlay.h"
#include "look/answer.h"

namespace clusterctl::look {

struct OverlayPeer {
  std::string node, network, address;
};

// Returns those of the `usable` nodes that the node has failed to reach, and then those that nobody
// has tried for the longest time.
std::vector<OverlayPeer> overlay_peers(const fleet::Overlay& overlay, const std::string& id,
                                       const std::set<std::string>& usable);

// Records a node's answer about `peers`. Returns the ids of the peers that it has not reached and
// that nobody has seen since, because they may simply be down.
std::vector<std::string> take_overlay(fleet::Overlay& overlay, const std::string& id,
                                      const std::vector<OverlayPeer>& peers,
                                      const SeenOverlay& seen, Time asked, Time now);

}  // namespace clusterctl::look
