#include "plan/update_stages.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "fleet/conditions.h"
#include "plan/drift.h"

namespace clusterctl::plan {

using fleet::Availability;

namespace {

bool in_order(const Node* node) {
  const auto& conditions = node->status.conditions;
  return node->status.lifecycle == fleet::Lifecycle::kAllocated &&
         std::all_of(conditions.begin(), conditions.end(), [](const fleet::Condition& c) {
           return c.type == fleet::condition::kDrifted;
         });
}

}  // namespace

void UpdateStages::begin(const NodeList& targets) {
  plan_.stages.push_back(stage(stage_name::kCheck, targets));
  plan_.stages.push_back(stage(stage_name::kObserve, context_.managers()));
}

// Only when something may stop the whole node: a service that does is there, and what was applied
// is not what is wanted now, or the node is not in order.
bool UpdateStages::shall_drain(const Node& node) const {
  if (request_.drain == "never" || !context_.is_scheduled(node)) return false;
  if (last_availability(node) == Availability::kDrain) return false;
  if (request_.drain == "always") return true;
  const auto services = services_.after(node);
  const bool disrupts = std::any_of(services.begin(), services.end(), [&](const std::string& s) {
    return services_.is_meant(s) && context_.catalog().service(s)->disrupts == "node";
  });
  const fleet::Applied& applied = *node.status.applied;
  const bool differs = !request_.vars.empty() || !node.status.conditions.empty() ||
                       applied.versions != node.spec.versions || applied.services != services ||
                       applied.vars_fingerprint.empty() ||
                       !drift_of(context_.snapshot(), context_.catalog(), node).empty();
  return disrupts && differs;
}

Stage UpdateStages::stage(const std::string& name, const NodeList& nodes) const {
  const NodeList managers = context_.managers();
  const Json vars = managers.empty() ? request_.vars : services_.vars(*managers[0]);
  Stage out =
      context_.stage(name, nodes, context_.run_vars(managers, context_.peer(ids_of(nodes)), vars));
  if (name != stage_name::kObserve) {
    for (const Node* node : nodes) out.services[node->id] = services_.after(*node);
  }
  // The others of a node in good order are what they were verified to be, which need not be what is
  // wanted now. Where something failed or was away, all of it has to be seen well.
  const bool all =
      name == stage_name::kObserve ||
      (name == stage_name::kVerify && !std::all_of(nodes.begin(), nodes.end(), in_order));
  if (!all) out.vars.only_services = request_.services;
  // What every node needs for anything at all is looked at whatever is meant.
  if (name == stage_name::kCheck && !request_.services.empty() && !services_.is_meant("base"))
    out.vars.only_services.insert(out.vars.only_services.begin(), "base");
  return out;
}

std::map<std::string, Availability> UpdateStages::to_drain(const NodeList& batch) {
  std::map<std::string, Availability> out;
  const bool place = context_.others_take_work(ids_of(batch));
  for (const Node* node : batch) {
    if (!shall_drain(*node)) continue;
    if (place) {
      out[node->id] = Availability::kDrain;
    } else {
      plan_.warnings.push_back(
          {"not_drained",
           fmt::format("{} is not drained: no other active node could take over what it runs",
                       node->name),
           "", node->name});
    }
  }
  return out;
}

Stage UpdateStages::convergence(const NodeList& nodes) const {
  return stage(request_.version.empty() ? "site" : "upgrade", nodes);
}

void UpdateStages::add(Stage stage, int batch) {
  stage.batch = batch;
  plan_.stages.push_back(std::move(stage));
}

void UpdateStages::add_batch_of_tool(const NodeList& batch) {
  const int number = next_batch();
  Stage upgrade = convergence({batch[0]});
  for (size_t i = 1; i < batch.size(); ++i) {
    const std::string& id = batch[i]->id;
    upgrade.about.push_back(id);
    // The run brings images there, where no registry has them.
    if (!contains(upgrade.peers, id)) upgrade.peers.push_back(id);
    upgrade.services[id] = services_.after(*batch[i]);
  }
  add(std::move(upgrade), number);
  add(stage(stage_name::kVerify, batch), number);
}

void UpdateStages::add_batch(const NodeList& batch, bool watched) {
  const int number = next_batch();
  if (watched) add(stage(stage_name::kObserve, context_.managers()), number);
  const auto drain = to_drain(batch);
  if (!drain.empty()) {
    Stage s =
        availability_stage(context_.snapshot(), context_.catalog(), stage_name::kDrain, drain);
    s.vars.drain_deadline = request_.deadline;
    add(std::move(s), number);
  }
  for (const Node* node : batch) {
    // Not wanted any more, or left by a change of its role that broke off.
    const auto strays = context_.strays(*node, services_.after(*node));
    if (strays.empty()) continue;
    Stage s = stage(stage_name::kCleanup, {node});
    s.services[node->id] = strays;
    s.vars.leaving = {node->name};
    add(std::move(s), number);
  }
  add(convergence(batch), number);
  add(stage(stage_name::kVerify, batch), number);
  if (drain.empty()) return;
  std::map<std::string, Availability> before;
  for (const auto& [id, to] : drain)
    before[id] = last_availability(context_.snapshot().nodes.at(id));
  Stage s = availability_stage(context_.snapshot(), context_.catalog(), "restore", before);
  s.vars.drain_deadline = 0;
  s.restores = true;
  add(std::move(s), number);
}

}  // namespace clusterctl::plan
