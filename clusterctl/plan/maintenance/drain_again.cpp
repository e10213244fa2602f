#include "plan/maintenance/drain_again.h"

#include <algorithm>
#include <format>

#include "plan/maintenance/maintenance.h"
#include "plan/rules/majority.h"
#include "plan/rules/shut_down.h"

namespace clusterctl::plan {
namespace {

bool can_drain(const Context& context, const Node& node) {
  const auto runs_no_tasks = [&](const auto& entry) {
    const catalog::Service* service = context.catalog().service(entry.first);
    return service && (service->schedules || service->disrupts == "node") &&
           !entry.second.healthy && entry.second.cause != "availability";
  };
  return serves(node) && context.is_scheduled(node) && !is_shut_down(node) &&
         !OutagePlanner::is_lost(node) &&
         std::ranges::none_of(node.status.services, runs_no_tasks) && context.peer({}) &&
         !waits_for_majority(context);
}

}  // namespace

bool can_drain_again(const Context& context, const Node& node) {
  return last_availability(node) == fleet::Availability::kDrain && can_drain(context, node);
}

void check_drained(const Context& context, const Node& node, fleet::Problems& problems) {
  if (!node.status.maintenance || last_availability(node) != fleet::Availability::kActive ||
      context.request().cut_power || !can_drain(context, node))
    return;
  problems.add(Code::kConflict,
               Problem{"in_service", std::format("{} is in maintenance, but runs tasks", node.name),
                       std::format("`clusterctl node maintenance enter {}` drains it", node.name),
                       node.name});
}

std::vector<Stage> drain_in_maintenance(const Context& context, NodeList nodes) {
  std::erase_if(nodes, [&](const Node* node) { return !can_drain_again(context, *node); });
  if (nodes.empty()) return {};
  std::vector<Stage> out = stages_of(
      context, WayOut{.drained = nodes, .waits = context.others_take_work(ids_of(nodes))});
  for (Stage& stage : out) {
    stage.vars.own["clusterctl_job_returns"] = false;
    stage.vars.own["clusterctl_coming_back"] = Json::array();
  }
  return out;
}

}  // namespace clusterctl::plan
