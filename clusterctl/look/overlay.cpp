#include "look/overlay.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "fleet/looked.h"

namespace clusterctl::look {
namespace {

using fleet::OverlayCut;
using fleet::OverlayNode;

constexpr size_t kPeersOfALook = 32;
constexpr size_t kCutsOfANode = 24;  // The rest of its look goes on to other peers.
// A node that reaches nobody in a network tells little about its peers.
constexpr ptrdiff_t kCutsOfALoneNode = 3;
// Each cut costs a login at the peer and a session. Beyond the first limit, it must name a new
// node.
constexpr size_t kFewCuts = 32, kMostCuts = 100;

const OverlayCut* cut_to(const std::vector<OverlayCut>& cuts, const OverlayPeer& peer) {
  const auto found = std::ranges::find_if(cuts, [&](const OverlayCut& cut) {
    return cut.peer == peer.node && cut.network == peer.network && cut.address == peer.address;
  });
  return found == cuts.end() ? nullptr : &*found;
}

fleet::OverlayEndpoint* endpoint_of(fleet::Overlay& overlay, const std::string& id,
                                    const std::string& network) {
  const auto node = overlay.find(id);
  if (node == overlay.end()) return nullptr;
  const auto found = node->second.endpoints.find(network);
  return found == node->second.endpoints.end() ? nullptr : &found->second;
}

void take_own_facts(OverlayNode& node, const SeenOverlay& seen, Time asked) {
  const auto before = std::exchange(node.endpoints, seen.endpoints);
  for (auto& [network, endpoint] : node.endpoints) {
    const auto known = before.find(network);
    if (known == before.end()) continue;
    endpoint.tried = known->second.tried;
    endpoint.reached = known->second.reached;
    endpoint.missed = known->second.missed;
  }
  node.seen = asked;
  node.lacks_ipvs = seen.lacks_ipvs;
  node.untuned_ipvs = seen.untuned_ipvs;
  node.failure = seen.failure;
  const bool attached = node.endpoints.contains(fleet::kIngress) || !seen.failure.empty();
  node.without_ingress =
      attached ? std::nullopt : std::optional(node.without_ingress.value_or(asked));
}

// Adds as many of the new cuts as the limits allow.
void add_cuts(fleet::Overlay& overlay, OverlayNode& node, std::vector<OverlayCut> fresh,
              Time asked) {
  size_t total = 0;
  std::set<std::string> named;
  for (const auto& [id, other] : overlay) {
    for (const OverlayCut& cut : other.cuts) {
      if (asked - cut.last > fleet::kManagersAge) continue;
      ++total;
      named.insert({id, cut.peer});
    }
  }
  std::ranges::stable_sort(fresh, {}, [&](const OverlayCut& cut) {
    return std::pair(cut.network != fleet::kIngress, named.contains(cut.peer));
  });
  for (OverlayCut& cut : fresh) {
    if (total >= kMostCuts || node.cuts.size() >= kCutsOfANode) return;
    const bool lone = node.endpoints.at(cut.network).reached < asked;
    const auto there = std::ranges::count(node.cuts, cut.network, &OverlayCut::network);
    if ((lone && there >= kCutsOfALoneNode) || (total >= kFewCuts && named.contains(cut.peer)))
      continue;
    ++total;
    named.insert(cut.peer);
    node.cuts.push_back(std::move(cut));
  }
}

}  // namespace

std::vector<OverlayPeer> overlay_peers(const fleet::Overlay& overlay, const std::string& id,
                                       const std::set<std::string>& usable) {
  const auto own = overlay.find(id);
  if (own == overlay.end() || !usable.contains(id)) return {};
  struct Candidate {
    OverlayPeer peer;
    std::pair<bool, Time> rank;
  };
  std::vector<Candidate> all;
  for (const auto& [other, node] : overlay) {
    if (other == id || !usable.contains(other)) continue;
    for (const auto& [network, endpoint] : node.endpoints) {
      if (!own->second.endpoints.contains(network)) continue;
      OverlayPeer peer{other, network, endpoint.address};
      const bool is_cut = cut_to(own->second.cuts, peer) != nullptr;
      all.push_back({std::move(peer), {!is_cut, endpoint.tried}});
    }
  }
  const auto end = all.begin() + static_cast<ptrdiff_t>(std::min(all.size(), kPeersOfALook));
  std::ranges::partial_sort(all, end, {}, &Candidate::rank);
  std::vector<OverlayPeer> out;
  for (auto it = all.begin(); it != end; ++it) out.push_back(std::move(it->peer));
  return out;
}

std::vector<std::string> take_overlay(fleet::Overlay& overlay, const std::string& id,
                                      const std::vector<OverlayPeer>& peers,
                                      const SeenOverlay& seen, Time asked, Time now) {
  OverlayNode& node = overlay[id];
  take_own_facts(node, seen, asked);
  const std::vector<OverlayCut> before = std::exchange(node.cuts, {});
  std::vector<OverlayCut> fresh;
  std::map<std::string, int> losses;  // by network
  for (const OverlayPeer& peer : peers) {
    fleet::OverlayEndpoint* here = endpoint_of(overlay, id, peer.network);
    fleet::OverlayEndpoint* there = endpoint_of(overlay, peer.node, peer.network);
    const auto result = seen.tries.find({peer.network, peer.address});
    if (!here || !there || result == seen.tries.end()) continue;
    there->tried = now;
    const std::optional<fleet::OverlayLoss>& loss = result->second;
    if (!loss) {
      here->reached = std::max(here->reached, asked);
      there->reached = std::max(there->reached, asked);
      continue;
    }
    if (++losses[peer.network] > 1) here->missed = asked;  // A success at `asked` outweighs it.
    const OverlayCut* known = cut_to(before, peer);
    const bool goes_on = known && asked - known->last <= fleet::kManagersAge;
    (goes_on ? node.cuts : fresh)
        .push_back(
            {peer.node, peer.network, peer.address, *loss, goes_on ? known->first : now, now});
  }
  if (!fresh.empty()) add_cuts(overlay, node, std::move(fresh), asked);
  std::vector<std::string> unseen;
  for (OverlayCut& cut : node.cuts) {
    cut.had_lone_end = endpoint_of(overlay, id, cut.network)->reaches_nobody_since(cut.first) ||
                       endpoint_of(overlay, cut.peer, cut.network)->reaches_nobody_since(cut.first);
    if (overlay.at(cut.peer).seen <= cut.first) unseen.push_back(cut.peer);
  }
  return unseen;
}

}  // namespace clusterctl::look
