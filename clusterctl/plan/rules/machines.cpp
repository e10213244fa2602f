#include "plan/rules/machines.h"

#include "plan/context.h"
#include "plan/rules/candidates.h"

namespace clusterctl::plan {

std::vector<Problem> check_machines(
    const fleet::Snapshot& snapshot, const catalog::Catalog& catalog, const Request& request,
    const std::map<std::string, SpecChange>& places,
    const std::map<std::string, std::vector<std::string>>& services) {
  const Context context(snapshot, catalog, request);
  std::vector<fleet::Candidate> candidates;
  for (const auto& [id, place] : places) {
    const auto node = snapshot.nodes.find(id);
    const auto carried = services.find(id);
    if (node == snapshot.nodes.end() || carried == services.end()) continue;
    candidates.push_back(candidate_for(
        context, node->second, place.host_group,
        catalog.capabilities_for(place.host_group, place.capabilities), carried->second));
  }
  fleet::Placement placement = placement_for(context, candidates, {}, nullptr);
  placement.just_checked = true;
  return check_placement(placement, fleet::Rules::kHardware).problems.list();
}

}  // namespace clusterctl::plan
