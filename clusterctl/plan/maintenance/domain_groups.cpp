#include "plan/maintenance/domain_groups.h"

#include <algorithm>

#include "fleet/failure_domain.h"

namespace clusterctl::plan {
namespace {

std::set<std::string> domains_that_group(const fleet::Snapshot& snapshot) {
  std::set<std::string> seen, out;
  for (const auto& [id, node] : snapshot.nodes) {
    const auto domain = node.status.applied ? fleet::failure_domain(node) : std::nullopt;
    if (domain && (domain->is_labelled() || !seen.insert(domain->key()).second))
      out.insert(domain->key());
  }
  return out;
}

}  // namespace

DomainGroups::DomainGroups(const fleet::Snapshot& snapshot, const NodeList& workers,
                           const std::set<std::string>& unavailable) {
  const auto grouping = workers.size() > 1 ? domains_that_group(snapshot) : std::set<std::string>();
  std::map<std::string, size_t> by_domain;
  for (const Node* node : workers) {
    if (unavailable.contains(node->id)) continue;
    const std::string key = fleet::domain_key(*node);
    const size_t next_rank = by_domain.size() + 1;
    ranks_[node] = by_domain.emplace(grouping.contains(key) ? key : "", next_rank).first->second;
  }
  groups_ = by_domain.size();
}

size_t DomainGroups::rank(const Node& node) const {
  const auto found = ranks_.find(&node);
  return found == ranks_.end() ? 0 : found->second;
}

void DomainGroups::gather(NodeList& workers) const {
  std::ranges::stable_sort(workers, {}, [this](const Node* node) { return rank(*node); });
}

void DomainGroups::explain(int room, Plan& plan) const {
  if (room > 1 && groups_ > 1)
    plan.notes.emplace_back("Each batch takes workers of only one failure domain out of service.");
}

}  // namespace clusterctl::plan
