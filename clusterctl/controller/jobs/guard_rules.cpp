#include "controller/jobs/guard_rules.h"

#include <algorithm>
#include <set>

#include "plan/kinds.h"

namespace clusterctl::controller {

GuardLimit limit_of(const job::Job& job, const job::StageStatus& stage) {
  using enum plan::Effect;
  const plan::StageType& type = type_of(stage.def);
  if (plan::kind_of(job.kind).suspends_guard_runs && type.effect != kReads)
    return GuardLimit::kNoRun;
  if ((type.effect == kMovesWork && !type.runs_site_steps) || type.effect == kCleans ||
      type.effect == kForgets || type.begins_shutdown)
    return GuardLimit::kNoRun;
  const bool knows_availability =
      plan::converges(stage.def) || type.proof == plan::Proof::kHealth || stage.def.vars.compare;
  return knows_availability ? GuardLimit::kNoLeading : GuardLimit::kNone;
}

GuardLimit limit_of_jobs(const State& state, const std::string& except) {
  GuardLimit out = GuardLimit::kNone;
  for (const auto& [id, job] : state.jobs) {
    if (job->state != job::State::kRunning || id == except) continue;
    if (plan::kind_of(job->kind).suspends_guard_runs) return GuardLimit::kNoRun;
    for (const job::StageStatus& stage : job->live_stages()) {
      if (!stage.run.empty() && !is_final(stage.state)) out = std::max(out, limit_of(*job, stage));
    }
  }
  return out;
}

plan::Guards guards_for(const job::StageStatus& stage, const fleet::Snapshot& fleet) {
  const plan::Guards guards = type_of(stage.def).guards;
  const auto may_have_tasks = [&](const std::string& id) {
    const auto node = fleet.nodes.find(id);
    return node != fleet.nodes.end() && node->second.status.applied &&
           node->second.status.lifecycle != fleet::Lifecycle::kProvisioning;
  };
  return guards != plan::Guards::kNone && std::ranges::any_of(stage.def.nodes, may_have_tasks)
             ? guards
             : plan::Guards::kNone;
}

bool only_pauses_or_resumes(const job::Job& job, const fleet::Snapshot& fleet) {
  using enum fleet::Availability;
  const auto was_drained = [&](const job::NodeOutcome& n) {
    const auto node = fleet.nodes.find(n.node);
    return node == fleet.nodes.end() || plan::last_availability(node->second) == kDrain;
  };
  return plan::kind_of(job.kind).sets.value_or(kDrain) != kDrain &&
         std::ranges::none_of(job.nodes, was_drained);
}

bool holds_guards(const job::Job& job, const fleet::Snapshot& fleet) {
  if (job.state != job::State::kRunning && job.state != job::State::kPaused) return false;
  return std::ranges::any_of(job.stages, [&](const job::StageStatus& stage) {
    return !stage.run.empty() && guards_for(stage, fleet) != plan::Guards::kNone;
  });
}

std::string guards_mode(const State& state) {
  if (state.fleet->cluster.keeps_guards()) return "on";
  const auto holds = [&](const auto& entry) { return holds_guards(*entry.second, *state.fleet); };
  return std::ranges::any_of(state.jobs, holds) ? "job" : "off";
}

std::vector<std::string> data_left_by_jobs(const State& state) {
  std::set<std::string> out;
  for (const auto& [id, job] : state.jobs) {
    if (job->state == job::State::kRunning)
      out.insert(job->request.leave_data.begin(), job->request.leave_data.end());
  }
  return {out.begin(), out.end()};
}

}  // namespace clusterctl::controller
