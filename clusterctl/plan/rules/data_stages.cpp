#include "plan/rules/data_stages.h"

#include <algorithm>

#include "base/strings.h"
#include "fleet/identity/recognize.h"

namespace clusterctl::plan {
namespace {

constexpr const char* kMovesDataVariable = "clusterctl_move_data";
constexpr const char* kDestinationsVariable = "clusterctl_move_to";
constexpr const char* kDataStepVariable = "clusterctl_data_step";

// One of `nodes` is that manager only if no other answers.
Stage stage_with_a_manager(const Context& context, const char* name, const NodeList& nodes) {
  const Node* peer = context.peer(ids_of(nodes));
  if (!peer) peer = context.peer({});
  const NodeList managers = context.managers();
  return context.stage(name, nodes,
                       context.run_vars(managers, peer, context.manager_vars(managers)));
}

bool may_run_no_tasks(const Context& context, const Node& node) {
  return node.status.presence == fleet::Presence::kDisappeared ||
         std::ranges::any_of(node.status.services, [&](const auto& entry) {
           const catalog::Service* service = context.catalog().service(entry.first);
           return service && (service->schedules || service->disrupts == "node") &&
                  !entry.second.healthy;
         });
}

}  // namespace

bool answers_for_tasks(const fleet::Node& node) {
  return serves(node) && node.status.presence != fleet::Presence::kDisappeared &&
         !fleet::identity_block(node, false);
}

Stage move_data_stage(const Context& context, const NodeList& sources, const NodeList& destinations,
                      bool moves) {
  Stage out = stage_with_a_manager(context, stage_name::kMoveData, sources);
  out.vars.own[kDestinationsVariable] = names_of(destinations);
  if (moves) out.vars.own[kMovesDataVariable] = true;
  if (context.request().copy_binds) out.vars.own["clusterctl_copy_binds"] = true;
  for (const Node* node : destinations) {
    if (!contains(out.peers, node->id)) out.peers.push_back(node->id);
    out.services[node->id] = context.services_of(*node);
  }
  return out;
}

bool carries_data(const Stage& stage) {
  return stage.vars.own.contains(kMovesDataVariable);
}

std::vector<std::string> destinations_of(const Stage& stage) {
  if (!carries_data(stage)) return {};
  return get_strings(stage.vars.own, kDestinationsVariable).value_or(std::vector<std::string>());
}

void add_destinations_as_peers(const Stage& move, Stage& other) {
  for (const std::string& id : move.peers) {
    if (contains(other.nodes, id) || contains(other.peers, id)) continue;
    other.peers.push_back(id);
    if (const auto it = move.services.find(id); it != move.services.end())
      other.services.insert(*it);
  }
}

Stage undo_of_move(Stage move) {
  move.name = stage_name::kUndoMove;
  move.restores = true;
  move.vars.own["clusterctl_only_undo"] = true;
  return move;
}

bool can_receive_data(const Context& context, const Node& node) {
  return node.status.lifecycle == fleet::Lifecycle::kAllocated && context.is_scheduled(node) &&
         last_availability(node) == fleet::Availability::kActive &&
         !may_run_no_tasks(context, node) && !fleet::identity_block(node, false);
}

std::optional<Stage> hold_stage(const Context& context, NodeList nodes) {
  std::erase_if(nodes, [&](const Node* node) {
    return !context.is_scheduled(*node) || last_availability(*node) == fleet::Availability::kDrain;
  });
  if (nodes.empty() || !context.peer({})) return std::nullopt;
  // The tasks of an only member can go nowhere else, but they still lose their anonymous volumes.
  Stage out = stage_with_a_manager(context, stage_name::kHoldServices, nodes);
  out.vars.own[kDataStepVariable] = "hold";
  // If the restart may be what repairs the cluster, only a refusal stops the job.
  const auto is_ill = [&](const Node* node) { return may_run_no_tasks(context, *node); };
  out.optional = !context.peer(ids_of(nodes)) || std::ranges::any_of(nodes, is_ill) ||
                 std::ranges::any_of(context.managers(), is_ill);
  return out;
}

Stage release_of(Stage hold) {
  hold.name = stage_name::kReleaseServices;
  hold.restores = hold.optional = true;
  hold.vars.own[kDataStepVariable] = "release";
  return hold;
}

Stage release_stage(const Context& context, const NodeList& nodes) {
  return release_of(stage_with_a_manager(context, stage_name::kReleaseServices, nodes));
}

}  // namespace clusterctl::plan
