#include "plan/maintenance/site_steps.h"

#include <algorithm>
#include <format>

#include "fleet/conditions.h"
#include "fleet/identity/recognize.h"
#include "fleet/words.h"
#include "plan/kinds.h"

namespace clusterctl::plan {
namespace {

bool site_has_steps(const Context& context, const char* stage) {
  const auto& has = context.snapshot().own_host.has_site_steps;
  return has && has(stage);
}

Stage stage_of_site(const Context& context, const char* name, const NodeList& nodes) {
  const NodeList managers = context.managers();
  const Json vars = context.manager_vars(managers);
  return context.stage(name, nodes, context.run_vars(managers, context.peer(ids_of(nodes)), vars));
}

bool answers_in_service(const Node& node) {
  return node.status.lifecycle == fleet::Lifecycle::kAllocated &&
         node.status.presence != fleet::Presence::kDisappeared;
}

}  // namespace

bool is_not_returned(const Node& node) {
  return has_condition(node.status, fleet::condition::kNotReturned);
}

std::vector<Stage> steps_before_leaving(const Context& context, const NodeList& nodes,
                                        NodeList broken) {
  std::vector<Stage> out;
  if (!site_has_steps(context, stage_name::kBeforeLeave)) return out;
  // Another machine may answer in the place of a broken one.
  std::erase_if(broken, [](const Node* n) { return fleet::identity_block(*n, false).has_value(); });
  NodeList working;
  for (const Node* node : nodes)
    (node->status.presence == fleet::Presence::kDisappeared ? broken : working).push_back(node);
  if (!broken.empty()) {
    out.push_back(stage_of_site(context, stage_name::kBeforeLeave, broken));
    out.back().optional = true;
    out.back().vars.own["clusterctl_broken"] = true;
  }
  if (!working.empty()) out.push_back(stage_of_site(context, stage_name::kBeforeLeave, working));
  return out;
}

std::optional<Stage> steps_after_return(const Context& context, const NodeList& nodes) {
  if (nodes.empty() || !site_has_steps(context, stage_name::kAfterReturn)) return std::nullopt;
  Stage out = stage_of_site(context, stage_name::kAfterReturn, nodes);
  out.restores = out.optional = true;
  return out;
}

void add_steps_of_newcomers(const Context& context, Plan& plan) {
  if (!site_has_steps(context, stage_name::kAfterReturn)) return;
  NodeList nodes = known_targets(context, plan);
  std::erase_if(nodes, [&](const Node* node) {
    return plan.work.roles.at(node->id) == fleet::Role::kWorker &&
           plan.work.changes.at(node->id).availability == fleet::Availability::kDrain;
  });
  auto steps = steps_after_return(context, nodes);
  const auto verify = std::ranges::find_if(plan.stages, verifies);
  if (!steps || verify == plan.stages.end()) return;
  // The records do not have the new managers and services yet.
  steps->vars = verify->vars;
  steps->services = verify->services;
  plan.stages.push_back(std::move(*steps));
}

std::optional<Problem> check_all_returned(const Context& context, const Plan& plan) {
  const bool takes_out =
      kind_of(plan.kind).holds_batches || std::ranges::any_of(plan.stages, drains);
  if (!takes_out || context.request().force || !site_has_steps(context, stage_name::kAfterReturn))
    return std::nullopt;
  const auto works = [](const Node* n) { return answers_in_service(*n) && !is_not_returned(*n); };
  if (std::ranges::none_of(known_targets(context, plan), works)) return std::nullopt;
  for (const auto& [id, node] : context.snapshot().nodes) {
    if (!answers_in_service(node) || !is_not_returned(node)) continue;
    return Problem{
        kNotReturned,
        std::format("the site's steps have not returned {}, so no other node may leave service",
                    node.name),
        hint_to_repeat_steps(node.name, last_availability(node)),
        "",
        {"force"}};
  }
  return std::nullopt;
}

std::string hint_to_repeat_steps(const std::string& node, fleet::Availability availability) {
  const bool active = availability == fleet::Availability::kActive;
  return std::format("remove the cause; `clusterctl node {} {}` then repeats the steps",
                     active ? "activate" : fleet::word(availability), node);
}

}  // namespace clusterctl::plan
