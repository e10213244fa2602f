// Repeats the quorum checks of a plan on a fresh observation of the managers.
#include <algorithm>

#include "base/strings.h"
#include "plan/context.h"
#include "plan/kinds.h"
#include "plan/rules/majority.h"
#include "plan/rules/repair.h"

namespace clusterctl::plan {
namespace {

// Returns the current role of each target, with its planned role and services.
std::vector<Reassigned> moves_of(const Context& context, const Plan& plan) {
  const catalog::Catalog& catalog = context.catalog();
  std::vector<Reassigned> out;
  for (const Node* node : known_targets(context, plan)) {
    const std::string& id = node->id;
    const auto desired = plan.work.changes.find(id);
    if (desired == plan.work.changes.end()) continue;
    Reassigned r;
    r.node = node;
    r.before = role_of(catalog, *node).value_or(fleet::Role::kWorker);
    r.after = catalog.role(
        desired->second.host_group,
        catalog.capabilities_for(desired->second.host_group, desired->second.capabilities));
    for (const Stage& stage : plan.stages) {
      const auto services = stage.services.find(id);
      if (installs(stage) && stage.nodes == std::vector<std::string>{id} &&
          services != stage.services.end())
        r.services = services->second;
    }
    out.push_back(std::move(r));
  }
  return out;
}

std::vector<Problem> quorum_problems(const Result<Plan>& plan) {
  std::vector<Problem> out;
  if (plan) return out;
  for (const Problem& p : plan.error().problems) {
    if (p.code == "quorum") out.push_back(p);
  }
  return out;
}

}  // namespace

std::vector<Problem> recheck_joining(const Context& context, const Plan& plan) {
  std::map<std::string, std::vector<std::string>> services;
  std::set<std::string> cleaned;
  for (const Stage& stage : plan.stages) {
    if (cleans(stage)) cleaned.insert(stage.nodes.begin(), stage.nodes.end());
    if (installs(stage)) services = stage.services;
  }
  std::vector<Joining> joining;
  for (const Node* node : known_targets(context, plan)) {
    const auto role = plan.work.roles.find(node->id);
    joining.push_back({node, cleaned.count(node->id) != 0,
                       role != plan.work.roles.end() && role->second == fleet::Role::kManager});
  }
  std::map<std::string, QuorumView> views;
  return check_joining(context, joining, services, views);
}

std::vector<Problem> recheck_leaving(const Context& context, const Plan& plan) {
  const Request& request = context.request();
  std::map<std::string, QuorumView> views;
  return check_removing(context, known_targets(context, plan),
                        plan.powered_off || (request.force && request.leaves_off()), views);
}

std::vector<Problem> recheck_stopping(const Context& context, const Plan& plan) {
  std::map<std::string, QuorumView> views;
  return check_disrupting(context, known_targets(context, plan), views);
}

std::vector<Problem> recheck_stopping_together(const Context& context, const Plan& plan) {
  std::map<std::string, QuorumView> views;
  return check_disrupting(context, known_targets(context, plan), views, true);
}

std::vector<Problem> recheck_moves(const Context& context, const Plan& plan) {
  std::map<std::string, QuorumView> views;
  return check_reassigning(context, moves_of(context, plan), views);
}

// A repair is checked by itself. The job observes again before it turns to the next manager.
std::vector<Problem> recheck_rolling(const Context& context, const Plan& plan) {
  NodeList targets = known_targets(context, plan);
  std::erase_if(targets, [&](const Node* node) { return !context.is_member(*node); });
  const auto is_repaired = [&](const Node* node) { return needs_repair(context, *node); };
  std::map<std::string, QuorumView> views;
  NodeList stopping;
  for (const Stage& stage : plan.stages) {
    if (!converges(stage)) continue;
    const bool is_next = stopping.empty();
    for (const Node* node : targets) {
      if (contains(stage.nodes, node->id) || contains(stage.about, node->id))
        stopping.push_back(node);
    }
    if (is_next && !stopping.empty() && std::ranges::all_of(stopping, is_repaired))
      return check_updating(context, stopping, views);
  }
  return check_disrupting(context, stopping, views);
}

std::vector<Problem> recheck_update(const Context& context, const Plan& plan) {
  if (reassigns(context.request())) return recheck_moves(context, plan);
  std::vector<Problem> problems = recheck_rolling(context, plan);
  // The comparison may have added drains to the plan.
  if (auto lost = check_scheduling(context, plan); lost && problems.empty())
    problems.push_back(std::move(*lost));
  return problems;
}

// The second half of a replacement depends on the first, so both are planned again.
std::vector<Problem> recheck_pair(const Context& context, const Plan&) {
  return quorum_problems(make_plan(context.snapshot(), context.catalog(), context.request()));
}

Status recheck_quorum(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog,
                      const Request& request, const Plan& plan) {
  const auto recheck = kind_of(plan.kind).recheck;
  if (!recheck) return {};
  auto problems = recheck(Context(snapshot, catalog, request), plan);
  if (problems.empty()) return {};
  Error error{Code::kConflict, "quorum_lost", problems[0].message, problems[0].hint,
              std::move(problems)};
  return fail(std::move(error));
}

}  // namespace clusterctl::plan
