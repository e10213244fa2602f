#include "plan/maintenance/work_order.h"

#include <algorithm>

namespace clusterctl::plan {
namespace {

// The address can be steered to a finished manager, while any manager may win an election.
// Clients notice a second move of the address, but not a second election of etcd.
enum class Duty { kNone, kLeadsService, kHoldsAddress, kLeadsScheduler };

Duty duty_of(const Context& context, const Node& node) {
  Duty out = Duty::kNone;
  for (const auto& [name, status] : node.status.services) {
    if (status.healthy && status.role == "holder") out = Duty::kHoldsAddress;
  }
  for (const fleet::View& view : context.views()) {
    const fleet::SeenMember* member = view.of(node.id);
    if (!member || !member->leader || !member->reachable) continue;
    const catalog::Service* service = context.catalog().service(view.service);
    if (service && service->schedules) return Duty::kLeadsScheduler;
    out = std::max(out, Duty::kLeadsService);
  }
  return out;
}

bool has_data_to_move(const Context& context, const Node& node) {
  const fleet::DataHomes& homes = context.snapshot().data_homes;
  return std::ranges::any_of(node.status.services, [&](const auto& entry) {
    const std::string& member = entry.second.member_id;
    return (context.request().move_data ? homes.all : homes.labelled).contains(member);
  });
}

}  // namespace

void sort_for_work(const Context& context, NodeList& nodes) {
  if (!context.request().nodes.empty()) return;
  const auto end = std::ranges::find_if(nodes, [&](const Node* node) {
    return role_of(context.catalog(), *node) != fleet::Role::kManager && !context.is_member(*node);
  });
  std::ranges::stable_sort(nodes.begin(), end, {},
                           [&](const Node* node) { return duty_of(context, *node); });
  std::ranges::stable_partition(
      end, nodes.end(), [&](const Node* node) { return !has_data_to_move(context, *node); });
}

}  // namespace clusterctl::plan
