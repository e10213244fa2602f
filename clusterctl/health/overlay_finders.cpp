// Finds what keeps requests from getting through the overlay networks.
#include <algorithm>
#include <format>
#include <map>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "health/finders.h"

namespace clusterctl::health {
namespace {

// The nodes tell each other of a new endpoint within 30 s.
constexpr std::chrono::seconds kEndpointSettles{45};
constexpr std::string_view kLargePacketsAdvice =
    "let the network between these nodes carry packets 50 bytes larger than the overlay's MTU, or "
    "make the overlay network anew with a smaller com.docker.network.driver.mtu";
constexpr std::string_view kDetachedAdvice =
    "reboot the node, which attaches it again; if the subnet of ingress has no free address, make "
    "that network anew with a larger one";
constexpr std::string_view kIpvsAdvice =
    "install the kernel's modules, or take ip_vs out of /etc/modprobe.d";

// One end of a cut.
struct CutEnd {
  const fleet::Node* node = nullptr;
  const fleet::OverlayEndpoint* endpoint = nullptr;
};

struct ProvenCut {
  const fleet::OverlayCut* cut;
  CutEnd from, to;

  bool is_lone(const CutEnd& end) const { return end.endpoint->reaches_nobody_since(cut->first); }
};

const fleet::Node* sound_node(const Facts& facts, const std::string& id) {
  const auto it = facts.fleet.nodes.find(id);
  const bool sound = it != facts.fleet.nodes.end() && !facts.busy.contains(id) &&
                     takes_traffic(it->second, facts.catalog, facts.looked);
  return sound ? &it->second : nullptr;
}

// Returns an end without a node if that may be to blame itself: it is down, or has just started.
CutEnd end_of_cut(const Facts& facts, const std::string& id, const fleet::OverlayCut& cut) {
  const auto known = facts.looked.overlay->find(id);
  if (known == facts.looked.overlay->end() || known->second.seen <= cut.first) return {};
  const auto endpoint = known->second.endpoints.find(cut.network);
  if (endpoint == known->second.endpoints.end() ||
      cut.last - endpoint->second.made < kEndpointSettles)
    return {};
  return {sound_node(facts, id), &endpoint->second};
}

// Returns the cuts that have lasted for three looks, those of the ingress network first.
std::vector<ProvenCut> proven_cuts(const Facts& facts) {
  const std::chrono::milliseconds interval = facts.looked.interval;
  std::vector<ProvenCut> out;
  for (const auto& [id, node] : *facts.looked.overlay) {
    for (const fleet::OverlayCut& cut : node.cuts) {
      if (cut.last - cut.first < interval * 3 / 2 || facts.now - cut.last > fleet::kManagersAge)
        continue;
      const ProvenCut one{&cut, end_of_cut(facts, id, cut), end_of_cut(facts, cut.peer, cut)};
      if (one.from.node && one.to.node && one.to.endpoint->address == cut.address)
        out.push_back(one);
    }
  }
  std::ranges::stable_sort(out, {}, [](const ProvenCut& one) {
    return std::pair(one.cut->network != fleet::kIngress,
                     !one.is_lone(one.from) && !one.is_lone(one.to));
  });
  return out;
}

Finding cut_finding(const fleet::OverlayCut& cut, const fleet::Node* node, std::string_view where) {
  return {.code = code::kOverlayCut,
          .node = node,
          .message = std::format("the network {} carries {} {} ({})", cut.loss.name,
                                 cut.loss.only_large ? "only small packets" : "nothing", where,
                                 cut.loss.path),
          .since = cut.first,
          .advice = std::string(cut.loss.only_large ? kLargePacketsAdvice : "")};
}

// A node that reaches nobody explains all of its cuts. Of any other cut, both ends are named.
void find_cuts(const Facts& facts, Findings& out) {
  std::map<const fleet::Node*, std::string_view> lone;  // with the network that has shown it
  for (const ProvenCut& one : proven_cuts(facts)) {
    const auto is_explained = [&](const CutEnd& end) {
      const auto known = lone.find(end.node);
      return known != lone.end() && known->second != one.cut->network;
    };
    if (is_explained(one.from) || is_explained(one.to)) continue;
    const bool has_lone_end = one.is_lone(one.from) || one.is_lone(one.to);
    if (one.cut->had_lone_end && !has_lone_end) continue;  // That node has just come back.
    const auto [first, second] = std::minmax(one.from.node->name, one.to.node->name, natural_less);
    const std::string between = std::format("between {} and {}", first, second);
    for (const CutEnd& end : {one.from, one.to}) {
      if (!has_lone_end) {
        out.push_back(cut_finding(*one.cut, end.node, between));
      } else if (one.is_lone(end) && lone.emplace(end.node, one.cut->network).second) {
        out.push_back(cut_finding(*one.cut, end.node, "to or from there"));
      }
    }
  }
}

// Returns the name of a workload that has the property, or "".
std::string workload_with(const fleet::Looked& looked, bool fleet::Workload::* property) {
  if (!looked.workloads) return "";
  const auto& all = looked.workloads->services;
  const auto found = std::ranges::find(all, true, property);
  return found == all.end() ? "" : found->name;
}

}  // namespace

bool takes_traffic(const fleet::Node& node, const catalog::Catalog& catalog,
                   const fleet::Looked& looked) {
  const auto sight = looked.sights.find(node.id);
  return node.status.applied && node.status.lifecycle == fleet::Lifecycle::kAllocated &&
         node.status.presence != fleet::Presence::kDisappeared &&
         (sight == looked.sights.end() || sight->second.failure.empty()) &&
         std::ranges::none_of(node.status.services, [&](const auto& entry) {
           if (entry.second.healthy) return false;
           const catalog::Service* service = catalog.service(entry.first);
           return service && service->schedules;
         });
}

std::set<std::string> in_overlay_trouble(const fleet::Looked& looked) {
  const bool published = !workload_with(looked, &fleet::Workload::published).empty();
  const bool balanced = !workload_with(looked, &fleet::Workload::balanced).empty();
  std::set<std::string> out;
  for (const auto& [id, node] : *looked.overlay) {
    if (!node.cuts.empty() || !node.failure.empty() || (published && node.without_ingress) ||
        (balanced && node.lacks_ipvs))
      out.insert(id);
    // Only the peer's own look can show that it reaches nobody.
    for (const fleet::OverlayCut& cut : node.cuts) {
      if (!cut.had_lone_end) out.insert(cut.peer);
    }
  }
  return out;
}

void find_overlay(const Facts& facts, Findings& out) {
  find_cuts(facts, out);
  const std::string published = workload_with(facts.looked, &fleet::Workload::published);
  const std::string balanced = workload_with(facts.looked, &fleet::Workload::balanced);
  for (const auto& [id, seen] : *facts.looked.overlay) {
    const fleet::Node* node = sound_node(facts, id);
    if (!node) continue;
    if (!seen.failure.empty())
      out.push_back({code::kNotSeen, node, "the overlay network cannot be tried: " + seen.failure});
    if (!published.empty() &&
        seen.seen - seen.without_ingress.value_or(seen.seen) >= kEndpointSettles) {
      out.push_back(
          {.code = code::kOverlayCut,
           .node = node,
           .message = std::format("the network ingress is missing there, so the published "
                                  "ports of {} do not answer",
                                  published),
           .since = seen.without_ingress,
           .advice = std::string(kDetachedAdvice),
           .remedies = std::vector<fleet::Remedy>(),
           .command = "clusterctl node reboot " + node->name});
    }
    const bool has_own_networks = seen.endpoints.size() > seen.endpoints.count(fleet::kIngress);
    if (!seen.lacks_ipvs || (published.empty() && (balanced.empty() || !has_own_networks)))
      continue;
    out.push_back(
        {.code = code::kIpvsMissing,
         .node = node,
         .message = published.empty()
                        ? std::format("containers there cannot reach {} by its name", balanced)
                        : std::format("the published ports of {} do not answer there", published),
         .advice = std::string(kIpvsAdvice),
         .by_hand = true});
  }
}

}  // namespace clusterctl::health
