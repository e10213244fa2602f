#include "job/rolling/conditional.h"

#include <algorithm>

#include "plan/kinds.h"

namespace clusterctl::job {
namespace {

bool has_reported(const Job& job, const std::string& node, const std::string& key) {
  const auto stages = job.live_stages();
  for (auto stage = stages.rbegin(); stage != stages.rend(); ++stage) {
    const auto report = stage->get().reports.find(node);
    if (report != stage->get().reports.end() && report->second.contains(key))
      return report->second[key] == true;
  }
  return false;
}

}  // namespace

bool meets_condition(const Job& job, const plan::Stage& stage, const std::string& node) {
  if (stage.only_if.empty()) return true;
  const auto meets = [&](const std::string& id) { return has_reported(job, id, stage.only_if); };
  if (!counts_members(stage)) return meets(node);
  return std::ranges::any_of(job.live_stages(), [&](const StageStatus& s) {
    return s.def.batch == stage.batch && !counts_members(s.def) &&
           std::ranges::any_of(s.def.nodes, meets);
  });
}

void repeat_unfinished_reboots(const Job& job, StageStatus& stage, const fleet::Snapshot& fleet) {
  if (job.continuation.continues.empty() || job.request.no_reboot) return;
  for (auto& [id, report] : stage.reports) {
    const auto node = fleet.nodes.find(id);
    if (node == fleet.nodes.end()) continue;
    const auto& stay = node->second.status.maintenance;
    if (!stay || !plan::is_for_reboot(*stay) || stay->job == job.id) continue;
    for (const StageStatus& s : job.live_stages()) {
      if (!s.def.only_if.empty() && report.contains(s.def.only_if)) report[s.def.only_if] = true;
    }
  }
}

}  // namespace clusterctl::job
