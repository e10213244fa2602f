#include "job/next_batches.h"

#include <algorithm>
#include <iterator>

#include "job/comparison.h"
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
    if (node != fleet.nodes.end()) {
      names.push_back(node->second.name);
    } else if (const NodeOutcome* n = job.outcome(job.work.later[i])) {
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
  std::vector<std::string> later = std::move(plan->work.later);
  later.insert(later.end(), job.work.later.begin() + static_cast<std::ptrdiff_t>(taken),
               job.work.later.end());
  job.work.later = std::move(later);
  return {};
}

}  // namespace clusterctl::job
