// The state of the scheduler's overlay networks, as the looks have found it.
// These are plain values. Threads share them as immutable copies.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace clusterctl::fleet {

// Nodes use this key for the network of the published ports, whatever its name is.
inline constexpr std::string_view kIngress = "ingress";

// A node's own address in one overlay network.
struct OverlayEndpoint {
  std::string address;
  Time made{};
  Time tried{};    // when another node has last sent to it
  Time reached{};  // when a packet has last gone there and back, in either direction
  Time missed{};   // when its own look has last missed several peers

  // A node that was reached for a moment since `time` may be cut off again.
  bool reaches_nobody_since(Time time) const { return reached < std::max(time, missed); }
};

// The way in which packets to a peer get lost.
struct OverlayLoss {
  std::string name;  // of the network
  std::string path;  // what has to pass between the nodes, such as "UDP port 4789"
  bool only_large = false;
};

// A peer that a node has not reached from `first` to `last`.
struct OverlayCut {
  std::string peer;  // node id
  std::string network, address;
  OverlayLoss loss;
  Time first{}, last{};
  bool had_lone_end = false;  // At `last`, one of the two had reached nobody since `first`.
};

struct OverlayNode {
  Time seen{};
  std::map<std::string, OverlayEndpoint, std::less<>> endpoints;  // by the key of the network
  std::vector<OverlayCut> cuts;
  std::optional<Time> without_ingress;  // Since then it has had no endpoint there.
  bool lacks_ipvs = false;
  bool untuned_ipvs = false;  // Its load balancers would keep connections to a stopped task.
  std::string failure;        // why it cannot send any packet
};

// By node id. It has the nodes whose scheduler was healthy at their last look.
using Overlay = std::map<std::string, OverlayNode>;

}  // namespace clusterctl::fleet
