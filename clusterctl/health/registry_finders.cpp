// Finds out whether the cluster's own registry is down, or only one of its replicas.
#include <algorithm>

#include "fleet/service_causes.h"
#include "health/finders.h"

namespace clusterctl::health {
namespace {

constexpr std::string_view kEmptyStorageAdvice =
    "mount its folder again, or put the images back; without them, an update starts it empty";

bool is_about_a_replica(const Finding& finding) {
  return finding.code == code::kRegistryDown || finding.code == code::kRegistryStorageDown;
}

// Returns the node's report of its replica, or null if it has none.
const fleet::ServiceStatus* replica_on(const fleet::Node& node,
                                       const std::set<std::string_view>& registries) {
  for (const std::string_view name : registries) {
    const auto report = node.status.services.find(std::string(name));
    if (node.status.applied && report != node.status.services.end()) return &report->second;
  }
  return nullptr;
}

}  // namespace

std::set<std::string_view> plain_registries(const catalog::Catalog& catalog) {
  std::set<std::string_view> out;
  for (const catalog::Service* service : catalog.registry_services()) {
    if (service->address.empty() && !service->quorum_members) out.insert(service->name);
  }
  return out;
}

void find_registry(const Facts& facts, Findings& out) {
  const std::set<std::string_view> registries = plain_registries(facts.catalog);
  std::set<const fleet::Node*> failed;
  for (const Finding& finding : out) {
    if (is_about_a_replica(finding) || finding.code == code::kDisappeared)
      failed.insert(finding.node);
  }
  const bool serves = std::ranges::any_of(facts.fleet.nodes, [&](const auto& entry) {
    const fleet::Node& node = entry.second;
    return replica_on(node, registries) && !failed.contains(&node) &&
           node.status.presence != fleet::Presence::kDisappeared;
  });
  Findings vanished;
  for (Finding& finding : out) {
    const fleet::ServiceStatus* replica =
        finding.node ? replica_on(*finding.node, registries) : nullptr;
    if (!replica || (!is_about_a_replica(finding) && finding.code != code::kDisappeared)) continue;
    if (!serves) finding.level = Level::kCritical;
    if (is_about_a_replica(finding)) {
      finding.subject = serves ? "a replica of the registry" : "the registry";
      finding.by_hand = replica->cause == fleet::cause::kStorageEmpty;
      if (finding.by_hand) finding.advice = kEmptyStorageAdvice;
    } else if (!serves) {
      vanished.push_back({code::kRegistryDown, finding.node, "no replica is left", "the registry"});
    }
  }
  out.insert(out.end(), vanished.begin(), vanished.end());
}

}  // namespace clusterctl::health
