#include "plan/maintenance/reboot.h"

#include <algorithm>
#include <format>

#include "fleet/placement/host.h"
#include "plan/maintenance/drain_again.h"
#include "plan/maintenance/no_drain.h"
#include "plan/maintenance/work_order.h"
#include "plan/rules/long_jobs.h"

namespace clusterctl::plan {

using fleet::Availability;
using fleet::Lifecycle;

Reboot::Reboot(const Context& context)
    : context_(context), targets_(find_targets()), outage_(context, targets_, false) {}

NodeList Reboot::find_targets() {
  NodeList out =
      maintenance_targets(context_, {Lifecycle::kAllocated, Lifecycle::kMaintenance}, problems_);
  leave_out_dead(context_.request(), out, warnings_);
  sort_for_work(context_, out);
  return out;
}

Result<Plan> Reboot::make(const std::string& refusal) {
  check();
  auto batches = cut();
  if (!problems_.empty()) return problems_.refuse(refusal);
  plan_ = maintenance_plan(context_, targets_, command_words(context_.request().kind));
  plan_.warnings = std::move(warnings_);
  plan_.quorum = std::move(quorum_);
  cut_at_canary(context_.request(), batches, plan_);
  leave_for_later(batches, plan_);
  outage_.explain_batches(plan_);
  begin();
  explain_own_machine();
  bool seen = !outage_.managers().empty();  // the first batch follows an observation
  if (seen) plan_.stages.push_back(observe_managers(context_));
  for (const NodeList& batch : batches) {
    ++number_;
    const bool manager = plan_.work.roles[batch[0]->id] == fleet::Role::kManager;
    if (manager && !seen) add(observe_managers(context_));
    seen = false;
    add_batch(batch);
  }
  return std::move(plan_);
}

void Reboot::check() {
  outage_.check_states(problems_);
  if (!problems_.empty()) return;
  check_manager_access(context_, targets_, problems_);
  check_reachable();
  for (const Node* node : targets_) {
    if (reboots() && stays_in_maintenance(*node)) check_drained(context_, *node, problems_);
  }
  if (reboots()) check_risks(outage_);
}

// Unlike maintenance, a reboot needs the node itself.
void Reboot::check_reachable() {
  for (const Node* node : targets_) {
    if (!OutagePlanner::is_lost(*node)) continue;
    problems_.add(
        Code::kConflict,
        Problem{"unreachable", std::format("{} does not answer", node->name),
                node->status.machine
                    ? std::format("`clusterctl node power cycle {}`", node->name)
                    : std::format("power-cycle it, then `clusterctl node verify {}`", node->name),
                node->name});
  }
}

bool Reboot::stays_in_maintenance(const Node& node) {
  return node.status.maintenance && !is_for_reboot(*node.status.maintenance);
}

// Nodes that remain in maintenance get batches of their own. So does the controller's machine,
// which goes last, so that all others are done if it does not come back.
std::vector<NodeList> Reboot::cut() const {
  std::vector<NodeList> out, last;
  for (const NodeList& batch : outage_.batches()) {
    NodeList mine, theirs;
    for (const Node* node : batch) {
      if (fleet::runs_this_controller(context_.snapshot().own_host, *node)) {
        last.push_back({node});
      } else {
        (stays_in_maintenance(*node) ? theirs : mine).push_back(node);
      }
    }
    for (NodeList* part : {&theirs, &mine}) {
      if (!part->empty()) out.push_back(std::move(*part));
    }
  }
  out.insert(out.end(), last.begin(), last.end());
  return out;
}

void Reboot::explain_own_machine() {
  const fleet::OwnHost& own = context_.snapshot().own_host;
  const auto node = std::ranges::find_if(
      targets_, [&](const Node* one) { return fleet::runs_this_controller(own, *one); });
  if (node == targets_.end() || !reboots()) return;
  const std::string& name = (*node)->name;
  plan_.warnings.push_back(
      {"own_machine",
       std::format(
           "{} runs this controller{}; {}", name, targets_.size() > 1 ? " and goes last" : "",
           own.standbys ? "another controller takes the lead before its reboot"
                        : "clusterctl is away during its reboot, and the job goes on after it"),
       own.standbys ? "" : "`clusterctl job wait last` follows the job again", name});
}

void Reboot::add(Stage stage) {
  stage.batch = number_;
  plan_.stages.push_back(std::move(stage));
}

void Reboot::add(std::vector<Stage> stages) {
  for (Stage& stage : stages) add(std::move(stage));
}

Stage Reboot::on_nodes(const std::string& name, const NodeList& batch) const {
  const NodeList managers = context_.managers();
  const Json vars = context_.manager_vars(managers);
  return context_.stage(name, batch,
                        context_.run_vars(managers, context_.peer(ids_of(batch)), vars));
}

WayBack Reboot::take_out(const NodeList& batch) {
  const bool stays = stays_in_maintenance(*batch[0]);
  WayOut way = outage_.way_out(batch);
  for (const Node* node : batch) {
    const bool active = !stays && availability_before(*node) == Availability::kActive;
    auto warning = (active ? stays_undrained : needs_start_by_update)(context_, *node);
    if (!warning) continue;
    if (active) way.kept_active.insert(node->id);
    if (active) way.undrained.push_back(node);
    plan_.warnings.push_back(std::move(*warning));
  }
  if (checks_boot(context_.request())) add(on_nodes(stage_name::kCheckBoot, batch));
  if (stays) {
    add(drain_in_maintenance(context_, batch));
    return {};
  }
  // A node whose power is cut although it answers may hang, so nothing runs on it before.
  if (context_.request().cut_power) {
    way.withdrawn = way.handing = {};
    way.broken = batch;
  }
  add(stages_of(context_, way));
  WayBack back = reverse_of(context_, way);
  for (const Node* node : batch) back.availability[node->id] = availability_before(*node);
  return back;
}

void Reboot::add_batch(const NodeList& batch) {
  const WayBack back = take_out(batch);
  add(on_nodes(stage_name::kReboot, batch));
  add(on_nodes(stage_name::kVerify, batch));
  add(stages_of(context_, back));
}

extern constexpr Kind kRebootKind{
    .name = kind_name::kReboot,
    .make = [](const Context& c) { return Reboot(c).make("nothing is rebooted"); },
    .takes = kRestarting | kMoving | kTimed | Fields{&Request::skip_dead},
    .events = kMaintained,
    .recheck = recheck_stopping,
    .in_maintenance = true,
    .group_selects = true,
    .maintenance = MaintenanceAction::kReboot,
    .asks_budget = BudgetCheck::kUnlessForced,
    .asks_for_updates = true,
    .holds_batches = true,
    .weight = Weight::kUpkeep};

}  // namespace clusterctl::plan
