#include "plan/rules/majority.h"

#include <algorithm>
#include <format>

#include "base/name_lists.h"
#include "base/strings.h"
#include "fleet/identity/recognize.h"
#include "fleet/quorum.h"
#include "plan/kinds.h"
#include "plan/rules/repair.h"

namespace clusterctl::plan {
namespace {

// Returns the members of the scheduler if they have lost their majority, or else nullptr.
const fleet::View* scheduler_without_majority(const Context& context) {
  for (const fleet::View& view : context.views()) {
    const catalog::Service* service = context.catalog().service(view.service);
    if (service && service->schedules && !view.members.empty() && view.count().margin() < 0)
      return &view;
  }
  return nullptr;
}

std::string lost_majority_text(const fleet::View& view) {
  const std::vector<std::string> down = view.missing();
  return std::format("the {} has lost its majority ({} {} down)", view.service, brief_names(down),
                     down.size() == 1 ? "is" : "are");
}

// The job starts the missing members, or finds out first whether they are back.
bool may_restore_majority(const Context& context, const Plan& plan) {
  const Kind& kind = kind_of(plan.kind);
  // The halves of a replacement have been checked one by one.
  if (kind.maintenance == MaintenanceAction::kExit || kind.targets == Targets::kPair) return true;
  if (kind.targets == Targets::kReplacements) return true;
  const NodeList targets = known_targets(context, plan);
  if (targets.size() == 1 && targets == context.managers()) return true;
  return std::ranges::any_of(targets,
                             [&](const Node* node) { return needs_repair(context, *node); });
}

// An update drops the drain of such a node once its check has confirmed this.
bool has_stopped_engine(const Context& context, const Node& node) {
  return std::ranges::any_of(node.status.services, [&](const auto& entry) {
    const catalog::Service* service = context.catalog().service(entry.first);
    return service && service->disrupts == "node" && !entry.second.healthy;
  });
}

// Returns the unfinished targets whose availability the plan sets.
NodeList rescheduled_targets(const Context& context, const Plan& plan) {
  const bool compares = !context.request().compared && compares_first(plan);
  std::set<std::string> scheduled;
  for (const Stage& stage : plan.stages) {
    for (const auto& [id, availability] : stage.availability) scheduled.insert(id);
  }
  NodeList out = known_targets(context, plan);
  std::erase_if(out, [&](const Node* node) {
    return !scheduled.contains(node->id) || (compares && has_stopped_engine(context, *node));
  });
  return out;
}

}  // namespace

bool waits_for_majority(const Context& context) {
  const fleet::View* lost = scheduler_without_majority(context);
  return lost && lost->count().reachable > 0;
}

Problem no_usable_manager(const Context& context, const NodeList& managers, std::string silent) {
  if (waits_for_majority(context))
    silent = lost_majority_text(*scheduler_without_majority(context)) + " and accepts no changes";
  return fleet::no_manager_to_ask(managers, std::move(silent));
}

std::optional<Problem> check_scheduling(const Context& context, const Plan& plan) {
  const fleet::View* lost = scheduler_without_majority(context);
  if (!lost || may_restore_majority(context, plan)) return std::nullopt;
  const NodeList nodes = rescheduled_targets(context, plan);
  if (nodes.empty()) return std::nullopt;
  const Kind& kind = kind_of(plan.kind);
  std::string hint = fleet::with_recovery(missing_hint(context, lost->missing()));
  if (kind.takes.has(&Request::drain)) hint += ". --no-drain goes ahead without a drain";
  return Problem{"quorum",
                 std::format("{}, so {} cannot be {}", lost_majority_text(*lost), some_names(nodes),
                             kind.sets ? kind.done : "drained"),
                 std::move(hint), nodes.size() == 1 ? nodes[0]->name : ""};
}

void warn_of_lost_majority(const Context& context, Plan& plan) {
  const fleet::View* lost = scheduler_without_majority(context);
  if (!lost || may_restore_majority(context, plan)) return;
  const bool needs_it = std::ranges::any_of(plan.stages, [&](const Stage& stage) {
    const std::vector<std::string>& only = stage.vars.only_services;
    return converges(stage) && (only.empty() || contains(only, lost->service));
  });
  if (!needs_it) return;
  plan.warnings.push_back(
      {"no_majority",
       lost_majority_text(*lost) +
           ", so the job will fail where it has to ask a manager, and stopped tasks stay down",
       fleet::with_recovery(missing_hint(context, lost->missing())), ""});
}

}  // namespace clusterctl::plan
