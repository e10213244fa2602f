#include "controller/guards/founding.h"

#include <algorithm>

#include "plan/kinds.h"

namespace clusterctl::controller {

void choose_guards_at_founding(Edit& edit, const job::Proposal& proposal) {
  const plan::Kind& kind = plan::kind_of(proposal.job.kind);
  if (!kind.joins && !kind.only_records) return;
  const auto snapshot = edit.fleet();
  fleet::Cluster cluster = edit.change.cluster.value_or(snapshot->cluster);
  const std::string wanted = kind.joins ? "founded" : "";
  if (cluster.guards == "on" || cluster.guards == "off" || cluster.guards == wanted) return;
  const auto is_member = [](const auto& entry) { return entry.second.status.applied.has_value(); };
  if (std::ranges::none_of(edit.change.nodes, is_member) ||
      std::ranges::any_of(snapshot->nodes, is_member))
    return;
  cluster.guards = wanted;
  ++cluster.version;
  edit.change.cluster = std::move(cluster);
}

}  // namespace clusterctl::controller
