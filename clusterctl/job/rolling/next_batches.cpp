#include "job/rolling/next_batches.h"

#include <algorithm>
#include <iterator>

#include "base/strings.h"
#include "job/hooks/update.h"
#include "job/rolling/rolling.h"
#include "plan/plan.h"
#include "plan/rules/long_jobs.h"

namespace clusterctl::job {
namespace {

// Estimates from the largest batch so far how many nodes fill kBatchesAtOnce batches.
size_t nodes_of_a_piece(const Job& job) {
  size_t largest = 1;
  for (const StageStatus& s : job.stages) {
    if (s.def.batch > 0 && !counts_members(s.def)) largest = std::max(largest, s.def.nodes.size());
  }
  return largest * plan::kBatchesAtOnce;
}

// Drops the managers from an ended stage, since a job may store thousands of such stages.
void drop_peers(plan::Stage& def) {
  for (const std::string& peer : def.peers) def.services.erase(peer);
  def.peers.clear();
  def.vars.managers.clear();
}

void fail_node(Job& job, const std::string& name, const Problem& why) {
  for (auto it = job.nodes.begin(); it != job.nodes.end(); ++it) {
    if (it->name != name || has_failed(*it)) continue;
    NodeOutcome& n = job.nodes.edit(it.index());
    n.state = OutcomeState::kFailed;
    n.stage = "plan";
    n.message = why.message;
    n.hint = why.hint;
    n.code = why.code;
  }
}

void leave_out(Job& job, NodeOutcome& n, const Problem& why) {
  n.state = OutcomeState::kUntouched;
  n.settled = true;
  n.message = why.message;
  n.code = plan::kLeftOut;
  const Problem warning{plan::kLeftOut, why.message, why.hint, n.name};
  if (std::ranges::count(job.warnings, warning) == 0) job.warnings.push_back(warning);
}

// Returns why the job passes over a node that it has not reached yet, if it does.
std::optional<Problem> reason_to_pass_over(const Job& job, const NodeOutcome& n,
                                           const fleet::Snapshot& fleet) {
  if (job.work.basis.empty()) return std::nullopt;
  const auto node = fleet.nodes.find(n.node);
  if (node == fleet.nodes.end() || !plan::serves(node->second))
    return Problem{"", n.name + " has left the cluster and is left out", "", n.name};
  if (!job.request.skip_dead || node->second.status.presence != fleet::Presence::kDisappeared)
    return std::nullopt;
  return plan::left_out_as_dead(job.request, node->second);
}

// Plans for those of `names` that can be worked on. An Error that names no node concerns all.
Result<plan::Plan> plan_possible(Job& job, const fleet::Snapshot& fleet,
                                 const catalog::Catalog& catalog, std::vector<std::string> names) {
  while (!names.empty()) {
    plan::Request request = request_after_comparison(job);
    request.nodes = names;
    auto plan = plan::make_plan(fleet, catalog, request);
    if (plan) return plan;
    const size_t before = names.size();
    for (const Problem& p : plan.error().problems) {
      if (std::erase(names, p.node) > 0) fail_node(job, p.node, p);
    }
    if (names.size() == before) return plan;
  }
  return plan::Plan{};
}

bool has_changed(const Job& job, const plan::Context& context, const std::string& key) {
  const auto then = job.work.basis.find(key);
  return then != job.work.basis.end() && then->second != plan::basis_of(context, key);
}

bool is_outdated(const Job& job, int batch, FleetCache& fleet, const catalog::Catalog& catalog) {
  std::set<std::string> ids;
  for (const StageStatus& s : job.live_stages()) {
    if (s.def.batch == batch && !counts_members(s.def))
      ids.insert(s.def.nodes.begin(), s.def.nodes.end());
  }
  const fleet::Snapshot part = fleet.around({ids.begin(), ids.end()});
  const plan::Context context(part, catalog, job.request);
  ids.insert(plan::kBasisOfManagers);
  return std::ranges::any_of(
      ids, [&](const std::string& key) { return has_changed(job, context, key); });
}

}  // namespace

Status plan_next_batches(Job& job, const fleet::Snapshot& fleet, const catalog::Catalog& catalog) {
  const size_t taken = std::min(job.work.later.size(), nodes_of_a_piece(job));
  std::vector<std::string> names;
  for (size_t i = 0; i < taken; ++i) {
    const auto node = fleet.nodes.find(job.work.later.at(i));
    NodeOutcome* n = job.outcome(job.work.later.at(i));
    if (const auto why = n ? reason_to_pass_over(job, *n, fleet) : std::nullopt) {
      leave_out(job, *n, *why);
    } else if (node != fleet.nodes.end()) {
      names.push_back(node->second.name);
      if (n) doubt_old_comparison(*n, fleet, catalog);
    } else if (n) {
      fail_node(job, n->name, {"no_such_node", "it was removed meanwhile", "", n->name});
    }
  }
  auto plan = plan_possible(job, fleet, catalog, std::move(names));
  if (!plan) return fail(plan.error());
  int last = 0;
  for (auto s = job.stages.begin(); s != job.stages.end(); ++s) {
    last = std::max(last, s->def.batch);
    // An observation is the template of the next one.
    if (s->def.batch > 0 && is_final(s->state) && !s->def.peers.empty() && !counts_members(s->def))
      drop_peers(job.stages.edit(s.index()).def);
  }
  for (plan::Stage& def : plan->stages) {
    if (is_check(def) || type_of(def).downloads) continue;  // All nodes did that at the start.
    def.batch = last + std::max(1, def.batch);
    job.stages.emplace_back().def = std::move(def);
  }
  for (Problem& w : plan->warnings) {
    if (std::find(job.warnings.begin(), job.warnings.end(), w) == job.warnings.end())
      job.warnings.push_back(std::move(w));
  }
  if (!job.work.basis.empty()) {
    for (const auto& [key, digest] : plan->work.basis) job.work.basis[key] = digest;
  }
  std::vector<std::string> later = plan->work.later;
  later.insert(later.end(), job.work.later.begin() + static_cast<std::ptrdiff_t>(taken),
               job.work.later.end());
  job.work.later = std::move(later);
  return {};
}

void leave_out_unplanned(Job& job, const plan::Plan& plan, const fleet::Snapshot& fleet) {
  const std::set<std::string_view> planned(plan.targets.begin(), plan.targets.end());
  for (const NodeOutcome& n : job.nodes) {
    const auto why = planned.contains(n.node) ? std::nullopt : reason_to_pass_over(job, n, fleet);
    if (why) leave_out(job, *job.outcome(n.node), *why);
  }
}

bool drop_outdated_batches(Job& job, int batch, FleetCache& fleet,
                           const catalog::Catalog& catalog) {
  if (job.work.basis.empty() || ordered_by_tool(job, batch) ||
      !is_outdated(job, batch, fleet, catalog))
    return false;
  const plan::Context context(fleet.fleet(), catalog, job.request);
  std::vector<std::string> later;
  for (StageStatus& s : job.stages.cut(job.put_aside.count)) {
    if (s.def.batch < batch) {
      job.stages.push_back(std::move(s));
      continue;
    }
    for (const std::string& id : s.def.nodes) {
      NodeOutcome* n = counts_members(s.def) ? nullptr : job.outcome(id);
      if (!n || has_failed(*n) || contains(later, id)) continue;
      later.push_back(id);
      if (n->comparison && has_changed(job, context, id))
        n->comparison->differences[""] = "it has changed since the check";
    }
  }
  later.insert(later.end(), job.work.later.begin(), job.work.later.end());
  job.work.later = std::move(later);
  job.work.basis[plan::kBasisOfManagers] = plan::basis_of(context, plan::kBasisOfManagers);
  job.held_batch.reset();
  return true;
}

}  // namespace clusterctl::job
