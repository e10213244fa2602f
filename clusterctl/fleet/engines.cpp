#include "fleet/engines.h"

#include <algorithm>

#include "base/versions.h"
#include "fleet/words.h"

namespace clusterctl::fleet {

std::string engine_version(const Node& node) {
  const auto engine = node.status.services.find(kEngineService);
  return engine == node.status.services.end() ? "" : engine->second.version;
}

std::string engine_version_after(const Node& node, const std::string& wanted) {
  const auto fits = [&](const std::string& version) {
    return !version.empty() && !is_older(version, wanted) && !is_older(wanted, version);
  };
  if (fits(engine_version(node))) return engine_version(node);
  for (const auto& [name, status] : node.status.services) {
    if (!status.offered || !status.offered->contains(kEngineService)) continue;
    const auto& offered = status.offered->at(kEngineService);
    if (const auto newest = std::ranges::find_if(offered, fits); newest != offered.end())
      return *newest;
  }
  return wanted;
}

int64_t swarm_snapshot_bytes(const Snapshot& fleet) {
  int64_t largest = 0;
  for (const auto& [id, node] : fleet.nodes) {
    if (!is_commissioned(node)) continue;
    for (const auto& [name, status] : node.status.services)
      largest = std::max(largest, status.snapshot_bytes);
  }
  return largest;
}

}  // namespace clusterctl::fleet
