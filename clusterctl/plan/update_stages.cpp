#include "plan/update_stages.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "fleet/conditions.h"
#include "plan/added_services.h"
#include "plan/drift.h"
#include "plan/kinds.h"
#include "plan/labels.h"
#include "plan/no_drain.h"
#include "plan/repair.h"
#include "plan/withdrawal.h"

namespace clusterctl::plan {

using fleet::Availability;

bool is_intact(const Node* node) {
  const auto& conditions = node->status.conditions;
  return node->status.lifecycle == fleet::Lifecycle::kAllocated &&
         std::all_of(conditions.begin(), conditions.end(), [](const fleet::Condition& c) {
           return c.type == fleet::condition::kDrifted;
         });
}

void UpdateStages::confirm_version(const NodeList& nodes) {
  plan_.stages.push_back(stage(stage_name::kVerify, nodes));
  plan_.stages.back().vars.only_services = request_.services;
  plan_.warnings.push_back(
      {"installed",
       fmt::format("nothing to do on {}: {} {} is installed, and is only verified",
                   some_names(nodes), request_.services[0], request_.version),
       "", ""});
}

void UpdateStages::begin(const NodeList& targets) {
  const bool is_first_plan = !request_.compared;
  if (kind_of(request_.kind).compares && is_first_plan) {
    if (auto labels = labels_stage(context_, targets)) plan_.stages.push_back(std::move(*labels));
  }
  plan_.stages.push_back(stage(stage_name::kCheck, targets));
  const bool every_node = request_.always || request_.drain == "always";
  plan_.stages.back().vars.compare = kind_of(request_.kind).compares && !every_node;
  const catalog::Service* upgraded =
      request_.version.empty() ? nullptr : context_.catalog().service(request_.services[0]);
  if (upgraded && upgraded->fetches && is_first_plan)
    plan_.stages.push_back(stage(stage_name::kFetch, targets));
  plan_.stages.push_back(stage(stage_name::kObserve, context_.managers()));
}

// By default a node is drained only if an updated service may disrupt the whole node, and the node
// has a pending change or a condition.
bool UpdateStages::should_drain(const Node& node) const {
  if (request_.drain == "never" || !context_.is_scheduled(node)) return false;
  if (last_availability(node) == Availability::kDrain) return false;
  if (request_.drain != "always" && skips_drain(context_, node)) return false;
  if (request_.drain == "always" || request_.disrupted.count(node.id)) return true;
  const auto services = services_.after(node);
  const bool disrupts = services_.disrupts(node, "node");
  // The comparison asks for a drain if an added service changes the engine after all.
  const bool compares = kind_of(request_.kind).compares && !request_.always;
  if (compares && request_.vars.empty() && is_intact(&node) &&
      only_switches_services(context_.snapshot(), context_.catalog(), node, services))
    return false;
  const fleet::Applied& applied = *node.status.applied;
  // Labels need no drain, nor does the new address of a manager, which is a line in the hosts file.
  const size_t harmless = applied.moved_managers.size() + (labels_drift(node) ? 1 : 0);
  const bool marked = harmless > 0 ? !is_intact(&node) : !node.status.conditions.empty();
  const bool differs = !request_.vars.empty() || marked || applied.versions != node.spec.versions ||
                       applied.services != services || applied.vars_fingerprint.empty() ||
                       drift_of(context_.snapshot(), context_.catalog(), node).size() > harmless;
  return disrupts && differs;
}

Stage UpdateStages::stage(const std::string& name, const NodeList& nodes) const {
  const NodeList managers = context_.managers();
  const Json vars = managers.empty() ? request_.vars : services_.vars(*managers[0]);
  Stage out =
      context_.stage(name, nodes, context_.run_vars(managers, context_.peer(ids_of(nodes)), vars));
  const StageType& type = stage_type(name);
  if (!type.counts_members) {
    for (const Node* node : nodes) out.services[node->id] = services_.after(*node);
  }
  // On a healthy node the other services are skipped: they were verified before, and may differ
  // from the desired state. After a failure or an absence, all services are verified.
  const bool all = type.counts_members || (type.proof == Proof::kHealth &&
                                           !std::all_of(nodes.begin(), nodes.end(), is_intact));
  if (!all) out.vars.only_services = request_.services;
  // Every service depends on `base`, so it is always checked.
  if (type.proof == Proof::kFindings && !request_.services.empty() && !services_.covers("base"))
    out.vars.only_services.insert(out.vars.only_services.begin(), "base");
  return out;
}

std::map<std::string, Availability> UpdateStages::to_drain(const NodeList& batch) {
  std::map<std::string, Availability> out;
  const bool place = context_.others_take_work(ids_of(batch));
  for (const Node* node : batch) {
    // An upgrade of the engine alone does not start the other services.
    if (last_availability(*node) != Availability::kActive && !request_.services.empty() &&
        services_.disrupts(*node, "node")) {
      if (auto warning = needs_start_by_update(context_, *node))
        plan_.warnings.push_back(std::move(*warning));
    }
    if (!should_drain(*node)) continue;
    if (auto warning = stays_undrained(context_, *node)) {
      plan_.warnings.push_back(std::move(*warning));
    } else if (place) {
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

// A node in maintenance has withdrawn already, and has to stay so.
NodeList UpdateStages::disturbed_nodes(const NodeList& batch,
                                       const std::map<std::string, Availability>& drained) const {
  NodeList out = withdrawing(context_, batch);
  std::erase_if(out, [&](const Node* node) {
    const bool stops = drained.contains(node->id) || services_.disrupts(*node, "node") ||
                       services_.disrupts(*node, "service");
    return !stops || node->status.maintenance || needs_repair(context_, *node);
  });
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
    // The run copies images to these nodes if no registry has them.
    if (!contains(upgrade.peers, id)) upgrade.peers.push_back(id);
    upgrade.services[id] = services_.after(*batch[i]);
  }
  add(std::move(upgrade), number);
  add(stage(stage_name::kVerify, batch), number);
}

void UpdateStages::add_batch(const NodeList& batch, bool observe_first) {
  const int number = next_batch();
  if (observe_first) add(stage(stage_name::kObserve, context_.managers()), number);
  const auto drain = to_drain(batch);
  const NodeList disturbed = disturbed_nodes(batch, drain);
  if (auto withdraw = withdraw_stage(context_, disturbed)) add(std::move(*withdraw), number);
  if (!drain.empty()) {
    Stage s =
        availability_stage(context_.snapshot(), context_.catalog(), stage_name::kDrain, drain);
    s.vars.drain_deadline = request_.deadline;
    add(std::move(s), number);
  }
  for (const Node* node : batch) {
    // Remove services that are no longer desired or that an aborted role change left behind.
    const auto leftover_services = context_.leftover_services(*node, services_.after(*node));
    if (leftover_services.empty()) continue;
    Stage s = stage(stage_name::kCleanup, {node});
    s.services[node->id] = leftover_services;
    s.vars.leaving = {node->name};
    add(std::move(s), number);
  }
  add(convergence(batch), number);
  add(stage(stage_name::kVerify, batch), number);
  if (auto back = reenter_stage(context_, disturbed)) add(std::move(*back), number);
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
