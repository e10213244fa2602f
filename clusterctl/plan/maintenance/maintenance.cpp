#include "plan/maintenance/maintenance.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "base/time.h"
#include "fleet/lifecycle.h"
#include "fleet/words.h"
#include "plan/kinds.h"
#include "plan/maintenance/domain_groups.h"
#include "plan/rules/majority.h"

namespace clusterctl::plan {

using fleet::Availability;
using fleet::Lifecycle;

std::string command_words(std::string_view kind) {
  std::string out(kind);
  const MaintenanceAction action = kind_of(kind).maintenance;
  if (action == MaintenanceAction::kEnter || action == MaintenanceAction::kExit ||
      kind_of(kind).switches)
    std::ranges::replace(out, '-', ' ');
  return out;
}

fleet::Availability availability_before(const Node& node) {
  return node.status.maintenance ? node.status.maintenance->before : last_availability(node);
}

std::vector<Problem> check_maintenance(const Context& context, const Plan& plan) {
  std::vector<Problem> out;
  if (kind_of(plan.kind).in_maintenance) return out;
  for (const std::string& id : plan.targets) {
    const Node& node = context.snapshot().nodes.at(id);
    const auto& stay = node.status.maintenance;
    if (!stay) continue;
    out.push_back({"in_maintenance",
                   std::format("{} has been in maintenance since {} for {}{}{}", node.name,
                               format_time(stay->since), stay->owner,
                               stay->reason.empty() ? "" : ": ", stay->reason),
                   serves(node)
                       ? std::format("`clusterctl node maintenance exit {}` first", node.name)
                       : into_service_hint(node),
                   node.name});
  }
  return out;
}

NodeList maintenance_targets(const Context& context, const std::set<Lifecycle>& in,
                             fleet::Problems& problems) {
  const Request& r = context.request();
  NodeList found;
  if (!r.nodes.empty()) {
    found = context.named(problems);
  } else if (r.selector.empty() && r.host_group.empty() && !r.all &&
             !kind_of(r.kind).defaults_to_all) {
    problems.add(Code::kInvalid,
                 Problem{"no_nodes", "no nodes are named",
                         std::format("`clusterctl node {} NAME…`", command_words(r.kind)), ""});
  } else {
    for (const Node* node : context.selected(problems)) {
      const auto& applied = node->status.applied;
      const bool in_group =
          r.host_group.empty() || (applied && applied->host_group == r.host_group);
      if (in_group && applied && in.count(node->status.lifecycle)) found.push_back(node);
    }
    if (found.empty() && problems.empty()) {
      problems.add(Code::kNotFound,
                   Problem{"no_nodes",
                           kind_of(r.kind).maintenance == MaintenanceAction::kExit
                               ? "no matching node is in maintenance"
                               : "no commissioned node matches",
                           "`clusterctl node ls` shows the nodes and their state", ""});
    }
  }
  std::stable_partition(found.begin(), found.end(), [&](const Node* node) {
    return role_of(context.catalog(), *node) == fleet::Role::kManager;
  });
  return found;
}

void check_manager_access(const Context& context, const NodeList& targets,
                          fleet::Problems& problems) {
  const NodeList managers = context.managers();
  const bool through_itself =
      managers.size() == 1 && targets.size() == 1 && targets[0] == managers[0];
  if (through_itself || context.peer({})) return;
  problems.add(Code::kConflict, no_usable_manager(context, managers,
                                                  "this needs a manager, and no manager answers"));
}

OutagePlanner::OutagePlanner(const Context& context, const NodeList& targets, bool at_once)
    : context_(context),
      workers_(worker_state(context.snapshot(), context.catalog())),
      at_once_(at_once),
      all_(targets) {
  for (const Node* node : targets) {
    const bool manager = role_of(context.catalog(), *node) == fleet::Role::kManager;
    (manager ? managers_ : others_).push_back(node);
  }
  // Workers that are already unavailable go first, since they use none of the budget.
  std::stable_partition(others_.begin(), others_.end(), [&](const Node* n) { return is_away(*n); });
}

void OutagePlanner::check_states(fleet::Problems& problems) const {
  for (const Node* node : all_) {
    if (auto to = next(*node, fleet::Event::kMaintain); !to) {
      problems.add(to.error(), node->name);
    } else if (!node->status.applied) {
      problems.add(Code::kConflict, nothing_verified(*node));
    } else if (!context_.is_scheduled(*node)) {
      problems.add(
          Code::kConflict,
          Problem{"no_scheduler",
                  std::format("{} has no scheduler such as swarm, so it runs no tasks", node->name),
                  "`clusterctl node ls -o wide` shows the services", node->name});
    }
  }
}

Budget OutagePlanner::workers_budget() const {
  std::vector<std::string> ids;
  for (const Node* node : others_) ids.push_back(node->id);
  return budget_for(context_.snapshot(), context_.catalog(), context_.request(), ids);
}

void OutagePlanner::report_risk(bool overridden, Problem problem, fleet::Problems& problems,
                                std::vector<Problem>& warnings) const {
  if (overridden) {
    warnings.push_back(std::move(problem));
    return;
  }
  problem.hint += ". --force goes ahead anyway";
  problem.lifted_by = {"force"};
  problems.add(Code::kConflict, std::move(problem));
}

// Returns the nodes whose tasks no other node could take over.
NodeList OutagePlanner::without_takeover() const {
  NodeList out;
  for (const NodeList& batch : batches()) {
    const bool works = std::any_of(batch.begin(), batch.end(), [](const Node* n) {
      return last_availability(*n) != Availability::kDrain;
    });
    if (works && lacks_takeover(batch)) out.insert(out.end(), batch.begin(), batch.end());
  }
  return out;
}

void OutagePlanner::check_risks(fleet::Problems& problems, std::vector<Problem>& warnings,
                                std::map<std::string, QuorumView>& quorum) const {
  const Request& r = context_.request();
  for (Problem& p : check_disrupting(context_, managers_, quorum, at_once_))
    problems.add(Code::kConflict, std::move(p));
  for (const Node* node : all_) {
    if (!at_once_ || !is_lost(*node)) continue;
    report_risk(r.force,
                {"not_seen",
                 std::format("{} does not answer: it cannot hand over its services, and its tasks "
                             "may still be running",
                             node->name),
                 std::format("`clusterctl node check {}` tries again", node->name), node->name},
                problems, warnings);
  }
  if (const NodeList stuck = without_takeover(); !stuck.empty()) {
    report_risk(
        r.force,
        {"no_place",
         std::format("no other active node could take over what runs on {}", some_names(stuck)),
         "activate another node: `clusterctl node activate NAME`", ""},
        problems, warnings);
  }
  const Budget budget = workers_budget();
  const bool one_fits = budget.costing.empty() || budget.room() >= 1;
  if (at_once_ ? budget.fits() : one_fits) return;
  report_risk(r.force, (at_once_ ? over_budget : budget_used_up)(budget, context_.snapshot()),
              problems, warnings);
}

std::vector<NodeList> OutagePlanner::batches() const {
  std::vector<NodeList> out;
  for (const Node* node : managers_) out.push_back({node});
  const Budget budget = workers_budget();
  const int may = std::max(1, budget.may), room = std::max(1, budget.room());
  const DomainGroups domains(context_.snapshot(), others_, workers_.unavailable);
  NodeList workers = others_, batch;
  domains.gather(workers);
  for (const Node* node : workers) {
    const bool mixed = !batch.empty() && (domains.separates(*batch[0], *node) ||
                                          is_lost(*batch[0]) != is_lost(*node));
    const int size = batch.empty() || is_away(*batch[0]) ? may : room;
    if (mixed || static_cast<int>(batch.size()) >= size) {
      out.push_back(std::move(batch));
      batch.clear();
    }
    batch.push_back(node);
  }
  if (!batch.empty()) out.push_back(std::move(batch));
  return out;
}

void OutagePlanner::explain_batches(Plan& plan) const {
  DomainGroups(context_.snapshot(), others_, workers_.unavailable)
      .explain(workers_budget().room(), plan);
}

WayOut OutagePlanner::way_out(const NodeList& batch) const {
  // Waiting is pointless if no node can take over, or if the node cannot confirm the drain.
  return {.withdrawn = batch,
          .drained = batch,
          .handing = batch,
          .waits = !lacks_takeover(batch) && !is_lost(*batch[0])};
}

Stage handover_stage(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                     const std::string& name, const std::set<std::string>& nodes, bool in_service) {
  const Request none;
  const Context context(snapshot, catalog, none);
  NodeList targets;
  for (const std::string& id : nodes) {
    const auto it = snapshot.nodes.find(id);
    if (it != snapshot.nodes.end()) targets.push_back(&it->second);
  }
  sort_by_name(targets);
  const NodeList managers = context.managers();
  const Json vars = context.manager_vars(managers);
  Stage out = context.stage(name, targets, context.run_vars(managers, context.peer(nodes), vars));
  out.playbook = "handover.yml";
  out.in_service = in_service;
  return out;
}

Plan maintenance_plan(const Context& context, const NodeList& targets, const std::string& doing) {
  Plan plan;
  plan.kind = context.request().kind;
  plan.title = targets.size() == 1 ? std::format("{} {}", doing, targets[0]->name)
                                   : std::format("{} {} nodes", doing, targets.size());
  for (const Node* node : targets) {
    plan.targets.push_back(node->id);
    plan.work.roles[node->id] = role_of(context.catalog(), *node).value_or(fleet::Role::kWorker);
  }
  return plan;
}

Error with_shutdown_hint(const Context& context, const NodeList& targets, Error refusal) {
  NodeList all = context.commissioned({});
  std::erase_if(all, [](const Node* node) { return !serves(*node); });
  const std::set<std::string> ids = ids_of(targets);
  const auto is_meant = [&](const Node* node) {
    return ids.contains(node->id) || OutagePlanner::is_lost(*node);
  };
  if (refusal.code != Code::kConflict || all.empty() || !std::ranges::all_of(all, is_meant))
    return refusal;
  const auto add_to = [](std::string& hint) {
    hint += hint.empty() ? "" : ". ";
    hint += "To switch the whole cluster off, use `clusterctl cluster shutdown`";
  };
  add_to(refusal.hint);
  if (!refusal.problems.empty()) add_to(refusal.problems[0].hint);
  return refusal;
}

}  // namespace clusterctl::plan
