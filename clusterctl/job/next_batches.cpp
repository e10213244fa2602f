#include "job/next_batches.h"

#include <algorithm>
#include <iterator>

#include "base/strings.h"
#include "job/comparison.h"
#include "job/rolling.h"
#include "plan/long_jobs.h"
#include "plan/plan.h"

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
  if (counts_members(def)) return;  // It is the next one's template.
  for (const std::string& peer : def.peers) def.services.erase(peer);
  def.peers.clear();
  def.vars.managers.clear();
}

void fail_node(Job& job, const std::string& name, const Problem& why) {
  for (NodeOutcome& n : job.nodes) {
    if (n.name != name || has_failed(n)) continue;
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

}  // namespace

Status plan_next_batches(Job& job, const fleet::Snapshot& fleet, const catalog::Catalog& catalog) {
  const size_t taken = std::min(job.work.later.size(), nodes_of_a_piece(job));
  std::vector<std::string> names;
  for (size_t i = 0; i < taken; ++i) {
    const auto node = fleet.nodes.find(job.work.later[i]);
    NodeOutcome* n = job.outcome(job.work.later[i]);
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
  for (StageStatus& s : job.stages) {
    last = std::max(last, s.def.batch);
    if (s.def.batch > 0 && is_final(s.state)) drop_peers(s.def);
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
    for (auto& [key, digest] : plan->work.basis) job.work.basis[key] = std::move(digest);
  }
  std::vector<std::string> later = std::move(plan->work.later);
  later.insert(later.end(), job.work.later.begin() + static_cast<std::ptrdiff_t>(taken),
               job.work.later.end());
  job.work.later = std::move(later);
  return {};
}

void leave_out_unplanned(Job& job, const plan::Plan& plan, const fleet::Snapshot& fleet) {
  const std::set<std::string_view> planned(plan.targets.begin(), plan.targets.end());
  for (NodeOutcome& n : job.nodes) {
    const auto why = planned.contains(n.node) ? std::nullopt : reason_to_pass_over(job, n, fleet);
    if (why) leave_out(job, n, *why);
  }
}

bool drop_outdated_batches(Job& job, int batch, const fleet::Snapshot& fleet,
                           const catalog::Catalog& catalog) {
  if (job.work.basis.empty() || ordered_by_tool(job, batch)) return false;
  const plan::Context context(fleet, catalog, job.request);
  const auto has_changed = [&](const std::string& key) {
    const auto then = job.work.basis.find(key);
    return then != job.work.basis.end() && then->second != plan::basis_of(context, key);
  };
  const auto is_outdated = [&](const StageStatus& s) {
    return s.def.batch == batch && !counts_members(s.def) &&
           std::ranges::any_of(s.def.nodes, has_changed);
  };
  if (!has_changed(plan::kBasisOfManagers) && std::ranges::none_of(job.stages, is_outdated))
    return false;
  std::vector<std::string> later;
  for (const StageStatus& s : job.stages) {
    if (s.def.batch < batch || counts_members(s.def)) continue;
    for (const std::string& id : s.def.nodes) {
      NodeOutcome* n = job.outcome(id);
      if (!n || has_failed(*n) || contains(later, id)) continue;
      later.push_back(id);
      if (n->comparison && has_changed(id))
        n->comparison->differences[""] = "it has changed since the check";
    }
  }
  std::erase_if(job.stages, [&](const StageStatus& s) { return s.def.batch >= batch; });
  job.work.later.insert(job.work.later.begin(), later.begin(), later.end());
  job.work.basis[plan::kBasisOfManagers] = plan::basis_of(context, plan::kBasisOfManagers);
  job.held_batch.reset();
  return true;
}

}  // namespace clusterctl::job
