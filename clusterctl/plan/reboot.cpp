// Plans reboot, patch and power cycle, which work on nodes batch by batch and may restart them.
// reboot: [observe] → batches of [observe] → [withdraw] → drain → [handover → observe] → reboot →
// verify → [takeback] → restore. A node that somebody has taken into maintenance stays there.
// patch fetches on all nodes first, and begins each batch with the stage `patch`. Only the nodes
// that need a reboot afterwards go through the other stages, except for verify.
// A cycle has shutdown or power-off → power-on → boot in place of reboot. It also takes nodes that
// do not answer, and does not drain those, so that it needs no manager for them.
#include <fmt/format.h>

#include <algorithm>

#include "fleet/words.h"
#include "plan/kinds.h"
#include "plan/maintenance.h"
#include "plan/no_drain.h"
#include "plan/power.h"
#include "plan/withdrawal.h"

namespace clusterctl::plan {
namespace {

using fleet::Availability;
using fleet::Lifecycle;

// These are keys of the reports of fetch.yml and patch.yml.
constexpr const char* kHasWork = "work";
constexpr const char* kNeedsReboot = "needs_reboot";

bool stays_in_maintenance(const Node& node) {
  return node.status.maintenance && !is_for_reboot(*node.status.maintenance);
}

class Reboot {
 public:
  Reboot(const Context& context, bool patches)
      : context_(context),
        patches_(patches),
        reboots_(!context.request().no_reboot),
        cycles_(kind_of(context.request().kind).switches),
        targets_(maintenance_targets(context, {Lifecycle::kAllocated, Lifecycle::kMaintenance},
                                     problems_)),
        outage_(context, targets_, false) {}

  Result<Plan> make() {
    if (!cycles_ || !refuse_idle_machines()) outage_.check_states(problems_);
    if (cycles_) {
      check_cycle();
    } else if (problems_.empty()) {
      check_manager_access(context_, targets_, problems_);
      check_reachable();
      if (reboots_) outage_.check_risks(problems_, warnings_, quorum_);
    }
    auto batches = cut();
    if (!problems_.empty()) {
      return problems_.refuse(patches_  ? "nothing is patched"
                              : cycles_ ? "nothing is switched off"
                                        : "nothing is rebooted");
    }
    plan_ = maintenance_plan(context_, targets_, command_words(context_.request().kind));
    plan_.warnings = std::move(warnings_);
    plan_.quorum = std::move(quorum_);
    cut_at_canary(context_.request(), batches, plan_);
    leave_for_later(batches, plan_);
    outage_.explain_batches(plan_);
    if (patches_ && reboots_)
      plan_.notes.emplace_back(
          "A node is drained only if it needs a reboot; otherwise it skips the stages in "
          "brackets.");
    if (patches_) plan_.stages.push_back(on_nodes(stage_name::kFetch, targets_));
    bool seen = !outage_.managers().empty();  // the first batch follows an observation
    if (seen) plan_.stages.push_back(outage_.observe());
    for (const NodeList& batch : batches) {
      ++number_;
      const bool manager = plan_.work.roles[batch[0]->id] == fleet::Role::kManager;
      if (manager && !seen) add(outage_.observe(), kHasWork);
      seen = false;
      if (patches_) add(on_nodes("patch", batch), kHasWork);
      reboots_ ? add_batch(batch) : add(on_nodes(stage_name::kVerify, batch), kHasWork);
    }
    return std::move(plan_);
  }

 private:
  // Unlike maintenance, a reboot needs the node itself.
  void check_reachable() {
    for (const Node* node : targets_) {
      if (!OutagePlanner::is_lost(*node)) continue;
      problems_.add(
          Code::kConflict,
          Problem{"unreachable", fmt::format("{} does not answer", node->name),
                  node->status.machine
                      ? fmt::format("`clusterctl node power cycle {}`", node->name)
                      : fmt::format("power-cycle it, then `clusterctl node verify {}`", node->name),
                  node->name});
    }
  }

  // Returns true if a target is not commissioned and only needs to be switched on.
  bool refuse_idle_machines() {
    bool any = false;
    for (const Node* node : targets_) {
      if (is_commissioned(*node) || !is_known_off(*node)) continue;
      any = true;
      problems_.add(
          Code::kConflict,
          Problem{"transition",
                  fmt::format("{} is not commissioned, and its machine is off", node->name),
                  fmt::format("`clusterctl node power on {}`", node->name), node->name});
    }
    return any;
  }

  void check_cycle() {
    check_orders(context_, stage_name::kPowerOff, targets_, problems_);
    if (!problems_.empty()) return;
    NodeList answering = targets_;
    std::erase_if(answering, [](const Node* node) { return OutagePlanner::is_lost(*node); });
    if (!answering.empty()) {
      check_manager_access(context_, answering, problems_);
      OutagePlanner(context_, answering, false).check_risks(problems_, warnings_, quorum_);
    }
    for (Problem& p : check_cutting_silent(context_, targets_))
      problems_.add(Code::kConflict, std::move(p));
  }

  // Splits the batches so that nodes that remain in maintenance are separate from the others.
  std::vector<NodeList> cut() const {
    std::vector<NodeList> out;
    for (const NodeList& batch : outage_.batches()) {
      NodeList mine, theirs;
      for (const Node* node : batch) (stays_in_maintenance(*node) ? theirs : mine).push_back(node);
      for (NodeList* part : {&theirs, &mine}) {
        if (!part->empty()) out.push_back(std::move(*part));
      }
    }
    return out;
  }

  void add(Stage stage, const char* condition = kNeedsReboot) {
    stage.batch = number_;
    if (patches_) stage.only_if = condition;
    plan_.stages.push_back(std::move(stage));
  }

  Stage on_nodes(const std::string& name, const NodeList& batch) const {
    const NodeList managers = context_.managers();
    const Json vars = managers.empty()
                          ? Json::object()
                          : effective_vars(context_.snapshot(), context_.catalog(), *managers[0],
                                           managers[0]->status.applied->host_group);
    return context_.stage(name, batch,
                          context_.run_vars(managers, context_.peer(ids_of(batch)), vars));
  }

  // Returns the ids of the nodes whose services have stepped aside.
  std::set<std::string> take_out(const NodeList& batch, bool stays) {
    // A node whose power is cut although it answers may hang, so nothing runs on it before.
    const bool helps = !stays && !context_.request().cut_power;
    const NodeList handing = helps ? outage_.handing_over(batch) : NodeList{};
    Stage drain = outage_.availability(stage_name::kDrain, batch, Availability::kDrain);
    for (const Node* node : batch) {
      const bool active = !stays && availability_before(*node) == Availability::kActive;
      auto warning = (active ? stays_undrained : needs_start_by_update)(context_, *node);
      if (!warning) continue;
      if (active) drain.availability[node->id] = Availability::kActive;
      plan_.warnings.push_back(std::move(*warning));
    }
    const NodeList withdrawn = helps ? withdrawing(context_, batch) : NodeList{};
    if (auto withdraw = withdraw_stage(context_, withdrawn)) add(std::move(*withdraw));
    if (!stays) add(std::move(drain));
    if (!handing.empty()) {
      add(handover_stage(context_.snapshot(), context_.catalog(), "handover", ids_of(handing),
                         false));
      add(outage_.observe());
    }
    std::set<std::string> aside = ids_of(handing);
    aside.merge(ids_of(withdrawn));
    return aside;
  }

  void add_batch(const NodeList& batch) {
    const bool stays = stays_in_maintenance(*batch[0]);
    const bool silent = cycles_ && OutagePlanner::is_lost(*batch[0]);
    std::set<std::string> returning = silent ? std::set<std::string>() : take_out(batch, stays);
    if (cycles_) {
      add(bmc_stage(way_off(context_.request(), *batch[0]), batch));
      add(bmc_stage(stage_name::kPowerOn, batch));
    }
    add(on_nodes(cycles_ ? "boot" : "reboot", batch));
    add(on_nodes(stage_name::kVerify, batch), kHasWork);
    for (const Node* node : batch) {  // An unfinished reboot or cycle may have left it aside.
      if (cycles_ && !stays && node->status.maintenance) returning.insert(node->id);
    }
    if (!returning.empty()) {
      Stage back =
          handover_stage(context_.snapshot(), context_.catalog(), "takeback", returning, true);
      back.restores = true;
      add(std::move(back));
    }
    if (stays) return;
    std::map<std::string, Availability> before;
    for (const Node* node : batch) {
      if (!silent || last_availability(*node) != availability_before(*node))
        before[node->id] = availability_before(*node);
    }
    if (before.empty()) return;
    Stage restore = availability_stage(context_.snapshot(), context_.catalog(), "restore", before);
    restore.vars.drain_deadline = 0;
    restore.restores = true;
    add(std::move(restore));
  }

  const Context& context_;
  const bool patches_, reboots_, cycles_;
  fleet::Problems problems_;
  std::vector<Problem> warnings_;
  std::map<std::string, QuorumView> quorum_;
  NodeList targets_;
  OutagePlanner outage_;
  Plan plan_;
  int number_ = 0;
};

}  // namespace

Result<Plan> plan_reboot(const Context& context) {
  return Reboot(context, false).make();
}

Result<Plan> plan_power_cycle(const Context& context) {
  return Reboot(context, false).make();
}

Result<Plan> plan_patch(const Context& context) {
  return Reboot(context, true).make();
}

std::vector<Problem> recheck_patch(const Context& context, const Plan& plan) {
  return context.request().no_reboot ? std::vector<Problem>() : recheck_stopping(context, plan);
}

}  // namespace clusterctl::plan
