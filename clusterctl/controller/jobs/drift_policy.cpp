#include "controller/jobs/drift_policy.h"

#include <algorithm>
#include <format>
#include <string_view>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/strings.h"
#include "controller/jobs/job_queue.h"
#include "controller/state/change.h"
#include "controller/state/core.h"
#include "fleet/conditions.h"
#include "fleet/name_index.h"
#include "fleet/node.h"
#include "job/job.h"
#include "job/locks.h"
#include "plan/drift/drift.h"
#include "plan/kinds.h"
#include "plan/plan.h"
#include "plan/rules/shut_down.h"

namespace clusterctl::controller {
namespace {

constexpr std::string_view kInitiator = "drift-policy";

bool needs_operator(const fleet::Node& node) {
  return std::ranges::any_of(node.status.conditions, [](const fleet::Condition& condition) {
    return fleet::condition_type(condition.type).severity == fleet::Severity::kNeedsOperator;
  });
}

// Checks whether the node is in an unfinished job, or already had a job for this cause.
bool tried(const State& state, const fleet::Node& node, const fleet::Condition& cause) {
  return std::any_of(state.jobs.begin(), state.jobs.end(), [&](const auto& entry) {
    const job::Job& job = *entry.second;
    const bool own = job.initiator == kInitiator && job.created >= cause.since;
    if ((!own && job::is_final(job.state)) || !job.outcome(node.id)) return false;
    // A job that may last for days does not keep a node that it is not working on from its repair.
    const bool holds = job::still_needs(job, node.id) && (job.kind == plan::kind_name::kUpdate ||
                                                          contains(job::held_nodes(job), node.id));
    return holds || own;
  });
}

// An empty `reason` stands for any.
std::vector<std::string> due_nodes(const State& state, std::string_view type,
                                   std::string_view reason = "") {
  std::vector<std::string> out;
  for (const auto& [id, node] : state.fleet->nodes) {
    const fleet::Condition* cause = fleet::find_condition(node.status, type);
    if (!cause || (!reason.empty() && cause->reason != reason)) continue;
    if (!cause->job.empty()) continue;  // a failed job set this condition
    const bool drifted = fleet::has_condition(node.status, fleet::condition::kDrifted);
    if (type == fleet::condition::kNeedsVerification && drifted) continue;  // an update verifies
    if (node.status.lifecycle != fleet::Lifecycle::kAllocated ||
        node.status.presence == fleet::Presence::kDisappeared || needs_operator(node))
      continue;
    if (!tried(state, node, *cause)) out.push_back(node.name);
  }
  std::sort(out.begin(), out.end());
  return out;
}

bool any_job_paused(const State& state) {
  return std::any_of(state.jobs.begin(), state.jobs.end(), [](const auto& entry) {
    const job::Job& job = *entry.second;
    return job.state == job::State::kPaused || (job.pause.requested && !job::is_final(job.state));
  });
}

plan::Request request_for(std::string kind, std::vector<std::string> nodes) {
  plan::Request out;
  out.unasked = plan::kind_of(kind).takes.has(&plan::Request::unasked);
  out.kind = std::move(kind);
  out.nodes = std::move(nodes);
  return out;
}

// Returns updates for the services that differ only in the nodes that they follow. They wait until
// no job runs, since that may add or remove further nodes.
std::vector<plan::Request> following_updates(const State& state, const catalog::Catalog& catalog) {
  std::vector<plan::Request> out;
  const auto is_open = [](const auto& entry) {
    return !job::is_final(entry.second->state) && !job::runs_beside(*entry.second);
  };
  for (const catalog::Service& service : catalog.services()) {
    if (!service.follows || std::ranges::any_of(state.jobs, is_open)) continue;
    const std::string reason = plan::drift_reason({plan::followed_item(service.name)});
    out.push_back(request_for(plan::kind_name::kUpdate,
                              due_nodes(state, fleet::condition::kDrifted, reason)));
    out.back().services = {service.name};
  }
  return out;
}

std::vector<plan::Request> due_requests(const State& state, const catalog::Catalog& catalog) {
  if (state.fleet->cluster.drift_policy != "auto") return following_updates(state, catalog);
  return {request_for(plan::kind_name::kUpdate, due_nodes(state, fleet::condition::kDrifted)),
          request_for(plan::kind_name::kVerify,
                      due_nodes(state, fleet::condition::kNeedsVerification))};
}

}  // namespace

void DriftPolicy::queue_due_jobs(Edit& edit) {
  const auto now = edit.state();
  if (now->fleet->isolated_since || any_job_paused(*now)) return;
  std::string refused;
  for (plan::Request& request : due_requests(*now, edit.core().catalog())) {
    if (request.nodes.empty()) continue;
    if (plan::is_shut_down(*now->fleet)) return;
    auto plan = plan::make_plan(*now->fleet, edit.core().catalog(), request);
    if (!plan) {
      refused = std::format("{} of {}: {}", request.kind, request.nodes.at(0), plan.error().line());
      // A refusal for the managers need not block the workers.
      const fleet::NameIndex index(*now->fleet);
      std::erase_if(request.nodes.edit(), [&](const std::string& name) {
        return plan::role_of(edit.core().catalog(), *index.by_name(name)) == fleet::Role::kManager;
      });
      if (request.nodes.empty()) continue;
      plan = plan::make_plan(*now->fleet, edit.core().catalog(), request);
      if (!plan) continue;
    }
    const auto job = commit_new_job(edit, plan::pinned(request, *plan, *now->fleet), *plan,
                                    Origin{std::string(kInitiator)});
    if (!job) refused = job.error().line();
  }
  if (!refused.empty() && refused != last_refusal_.get(edit))
    log::warn("the drift policy cannot start a job: {}", refused);
  last_refusal_.get(edit) = refused;
}

}  // namespace clusterctl::controller
