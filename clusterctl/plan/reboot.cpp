// Plans reboot and patch, which work on nodes batch by batch and may restart them.
// reboot: [observe] → batches of [observe] → [withdraw] → drain → [handover → observe] → reboot →
// verify → [takeback] → restore. A node that somebody has taken into maintenance stays there.
// patch fetches on all nodes first, and begins each batch with the stage `patch`. Only the nodes
// that need a reboot afterwards go through the other stages, except for verify.
#include <fmt/format.h>

#include <algorithm>

#include "fleet/words.h"
#include "plan/kinds.h"
#include "plan/maintenance.h"
#include "plan/no_drain.h"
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
        targets_(maintenance_targets(context, {Lifecycle::kAllocated, Lifecycle::kMaintenance},
                                     problems_)),
        outage_(context, targets_, false) {}

  Result<Plan> make() {
    outage_.check_states(problems_);
    if (problems_.empty()) {
      check_manager_access(context_, targets_, problems_);
      check_reachable();
      if (reboots_) outage_.check_risks(problems_, warnings_, quorum_);
    }
    auto batches = cut();
    if (!problems_.empty())
      return problems_.refuse(patches_ ? "nothing is patched" : "nothing is rebooted");
    plan_ = maintenance_plan(context_, targets_, patches_ ? "patch" : "reboot");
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
                  fmt::format("power-cycle it, then `clusterctl node verify {}`", node->name),
                  node->name});
    }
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

  void add_batch(const NodeList& batch) {
    const bool stays = stays_in_maintenance(*batch[0]);
    const NodeList handing = stays ? NodeList{} : outage_.handing_over(batch);
    Stage drain = outage_.availability(stage_name::kDrain, batch, Availability::kDrain);
    for (const Node* node : batch) {
      const bool active = !stays && availability_before(*node) == Availability::kActive;
      auto warning = (active ? stays_undrained : needs_start_by_update)(context_, *node);
      if (!warning) continue;
      if (active) drain.availability[node->id] = Availability::kActive;
      plan_.warnings.push_back(std::move(*warning));
    }
    const NodeList withdrawn = stays ? NodeList{} : withdrawing(context_, batch);
    if (auto withdraw = withdraw_stage(context_, withdrawn)) add(std::move(*withdraw));
    if (!stays) add(std::move(drain));
    if (!handing.empty()) {
      add(handover_stage(context_.snapshot(), context_.catalog(), "handover", ids_of(handing),
                         false));
      add(outage_.observe());
    }
    add(on_nodes("reboot", batch));
    add(on_nodes(stage_name::kVerify, batch), kHasWork);
    std::set<std::string> returning = ids_of(handing);
    returning.merge(ids_of(withdrawn));
    if (!returning.empty()) {
      Stage back =
          handover_stage(context_.snapshot(), context_.catalog(), "takeback", returning, true);
      back.restores = true;
      add(std::move(back));
    }
    if (stays) return;
    std::map<std::string, Availability> before;
    for (const Node* node : batch) before[node->id] = availability_before(*node);
    Stage restore = availability_stage(context_.snapshot(), context_.catalog(), "restore", before);
    restore.vars.drain_deadline = 0;
    restore.restores = true;
    add(std::move(restore));
  }

  const Context& context_;
  const bool patches_, reboots_;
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

Result<Plan> plan_patch(const Context& context) {
  return Reboot(context, true).make();
}

std::vector<Problem> recheck_patch(const Context& context, const Plan& plan) {
  return context.request().no_reboot ? std::vector<Problem>() : recheck_stopping(context, plan);
}

}  // namespace clusterctl::plan
