#include "job/rolling/quorum_guard.h"

#include <algorithm>

#include "job/hooks/update.h"
#include "plan/kinds.h"

namespace clusterctl::job {
namespace {

// The quorum rules apply to stages that change nodes or take them out of service.
bool is_a_change(const Job& job, const plan::Stage& stage) {
  const bool leaves = plan::kind_of(job.kind).maintenance == plan::MaintenanceAction::kEnter &&
                      !counts_members(stage);
  return leaves || !leaves_nodes_alone(stage);
}

// Returns true if a voting member stops, joins or leaves in this stage.
bool concerns_members(const Job& job, const plan::Stage& stage, const fleet::Snapshot& fleet,
                      const catalog::Catalog& catalog) {
  const auto views = plan::observe_members(fleet, catalog);
  const auto votes = [&](const std::string& id) {
    const auto role = job.work.roles.find(id);
    if (role != job.work.roles.end() && role->second == fleet::Role::kManager) return true;
    return std::any_of(views.begin(), views.end(),
                       [&](const fleet::View& v) { return v.of(id) != nullptr; });
  };
  const auto& list = stage.about.empty() ? stage.nodes : stage.about;
  return std::any_of(list.begin(), list.end(), votes);
}

// Returns when the node's oldest report of a quorum service was made, unless one is unhealthy.
std::optional<Time> seen_healthy(const fleet::Node& node, const std::vector<fleet::View>& views) {
  std::optional<Time> oldest;
  for (const fleet::View& view : views) {
    if (!view.of(node.id)) continue;
    const auto report = node.status.services.find(view.service);
    if (report == node.status.services.end() || !report->second.healthy) return std::nullopt;
    oldest = std::min(oldest.value_or(report->second.observed), report->second.observed);
  }
  return oldest;
}

}  // namespace

bool leaves_nodes_alone(const plan::Stage& stage) {
  return is_read_only(stage) || type_of(stage).effect == plan::Effect::kMovesWork;
}

std::optional<StageStatus> observation_before(const Job& job, const StageStatus& stage,
                                              const fleet::Snapshot& fleet,
                                              const catalog::Catalog& catalog,
                                              std::optional<Time> looked, Time now) {
  const plan::StageType& type = type_of(stage.def);
  if (stage.undoes() || is_read_only(stage.def) || type.revives || type.spreads)
    return std::nullopt;
  const StageStatus* last = nullptr;
  for (const StageStatus& s : job.live_stages()) {
    if (&s == &stage) break;
    const bool was_needless = s.state == StageState::kSkipped && !s.def.only_if.empty();
    if (counts_members(s.def) && !was_needless) last = &s;
  }
  if (!last || last->state == StageState::kSkipped)
    return std::nullopt;  // No manager can be asked.
  const bool just_now = job.index_of(*last) + 1 == job.index_of(stage) ||
                        (looked && now - *looked <= kObservationLifetime);
  if (looked && just_now) return std::nullopt;
  if (!concerns_members(job, stage.def, fleet, catalog)) return std::nullopt;
  StageStatus out;
  out.def = last->def;
  out.def.batch = stage.def.batch;
  out.def.only_if.clear();
  return out;
}

bool is_repeated_before_a_change(const Job& job, const StageStatus& stage) {
  for (size_t i = job.index_of(stage) + 1; i < job.stages.size(); ++i) {
    const plan::Stage& later = job.stages.at(i).def;
    if (counts_members(later)) return later.only_if.empty();
    if (!leaves_nodes_alone(later)) break;
  }
  return false;
}

std::optional<Time> seen_already(const Job& job, const StageStatus& stage,
                                 const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                                 Time now) {
  if (!counts_members(stage.def) || stage.added_to_undo || !job.started ||
      !is_repeated_before_a_change(job, stage))
    return std::nullopt;
  const auto views = plan::observe_members(fleet, catalog);
  const auto is_whole = [](const fleet::View& view) {
    return view.missing().empty() && view.without_data().empty();
  };
  if (!std::ranges::all_of(views, is_whole)) return std::nullopt;
  Time oldest = now;
  for (const std::string& id : stage.nodes) {
    const auto node = fleet.nodes.find(id);
    const auto seen = node == fleet.nodes.end() ? std::nullopt : seen_healthy(node->second, views);
    if (!seen) return std::nullopt;
    oldest = std::min(oldest, *seen);
  }
  if (oldest < *job.started || now - oldest > kObservationLifetime) return std::nullopt;
  return oldest;
}

Status check_observed_quorum(const Job& job, const StageStatus& seen, const fleet::Snapshot& fleet,
                             const catalog::Catalog& catalog) {
  if (!counts_members(seen.def) || seen.added_to_undo) return {};
  const bool changes_follow = std::any_of(
      job.stages.begin(), job.stages.end(),
      [&](const StageStatus& s) { return !is_final(s.state) && is_a_change(job, s.def); });
  if (!changes_follow) return {};
  plan::Plan plan = job.as_plan();  // Only the unfinished nodes of rolling work count.
  std::erase_if(plan.targets, [&](const std::string& id) {
    const NodeOutcome* n = job.outcome(id);
    if (n && (is_up_to_date(*n) || is_left_out(*n))) return true;
    return seen.def.batch > 0 && n && n->state != OutcomeState::kPending &&
           n->state != OutcomeState::kRunning;
  });
  return plan::recheck_quorum(fleet, catalog, request_after_comparison(job), plan);
}

}  // namespace clusterctl::job
