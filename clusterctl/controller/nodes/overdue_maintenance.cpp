#include "controller/nodes/overdue_maintenance.h"

#include <format>

#include "base/log.h"
#include "base/time.h"
#include "controller/nodes/node_records.h"
#include "fleet/conditions.h"
#include "fleet/node.h"
#include "fleet/operation.h"

namespace clusterctl::controller {
namespace {

bool is_newly_overdue(const fleet::Node& node, Time now) {
  const auto& maintenance = node.status.maintenance;
  return maintenance && maintenance->until && *maintenance->until <= now &&
         !fleet::has_condition(node.status, fleet::condition::kMaintenanceOverdue);
}

std::string overdue_reason(const fleet::Maintenance& maintenance) {
  return std::format("maintenance should have ended {}, asked for by {}{}{}",
                     format_time(*maintenance.until), maintenance.owner,
                     maintenance.reason.empty() ? "" : ": ", maintenance.reason);
}

}  // namespace

void mark_overdue_maintenance(Edit& edit) {
  const auto now = edit.now();
  const auto snapshot = edit.fleet();
  for (const auto& [id, node] : snapshot->nodes) {
    if (!is_newly_overdue(node, now)) continue;
    fleet::Node after = node;
    const std::string reason = overdue_reason(*node.status.maintenance);
    fleet::set_condition(after, fleet::condition::kMaintenanceOverdue, reason,
                         node.status.maintenance->job, now);
    add_node_events(edit.change, node, after, "");
    edit.change.add_event("node.maintenance_overdue", node.name, "", reason);
    edit.change.nodes[id] = std::move(after);
  }
  if (edit.change.nodes.empty()) return;
  if (auto done = edit.commit(); !done)
    log::warn("overdue maintenance cannot be noted: {}", done.error().line());
}

}  // namespace clusterctl::controller
