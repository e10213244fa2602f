// Finds the engines that the catalog lists as faulty, if an upgrade would mend them.
#include <algorithm>
#include <format>
#include <map>

#include "fleet/engines.h"
#include "health/finders.h"

namespace clusterctl::health {

void find_faulty_engines(const Facts& facts, Findings& out) {
  std::map<std::string, std::vector<const fleet::Node*>> by_version;
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (node.status.applied) by_version[fleet::engine_version(node)].push_back(&node);
  }
  by_version.erase("");
  for (const catalog::EngineFault& fault : facts.catalog.engine_faults()) {
    const auto is_faulty = [&](const auto& entry) { return fault.affects(entry.first); };
    if (fault.mended.empty() || (fault.only_mixed && std::ranges::all_of(by_version, is_faulty)))
      continue;
    for (const auto& [version, nodes] : by_version) {
      if (!fault.affects(version)) continue;
      Finding finding{code::kEngineFault, nullptr, fault.describe(version), fault.code, fault.code};
      finding.advice = std::format("upgrade Docker to {} or later", fault.mended);
      if (fault.loses_data_at(fleet::swarm_snapshot_bytes(facts.fleet)))
        finding.level = Level::kWarning;
      for (const fleet::Node* node : nodes) {
        finding.node = node;
        if (fault.loses_data_from == 0 || is_voter(facts, *node)) out.push_back(finding);
      }
    }
  }
}

}  // namespace clusterctl::health
