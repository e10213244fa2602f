#include "job/outcome.h"

#include <algorithm>

#include "base/strings.h"
#include "job/causes.h"
#include "plan/kinds.h"

namespace clusterctl::job {
namespace {

void mark_failed(NodeOutcome& n, const StageStatus& stage, const Failure& failure, bool cancelled) {
  n.state = cancelled ? OutcomeState::kCancelled : OutcomeState::kFailed;
  n.stage = stage.def.name;
  n.service = failure.service;
  n.task = failure.task;
  n.message = failure.message;
  n.hint = failure.hint;
  n.code = failure.code;
}

StageStatus closing_stage(plan::Stage def) {
  StageStatus out;
  out.added_to_undo = true;
  out.def = std::move(def);
  return out;
}

// A node whose role or services were being changed becomes again what it was.
std::vector<StageStatus> put_back_stages(const Job& job, const std::vector<std::string>& broken) {
  std::vector<StageStatus> out;
  if (job.request.keep_on_failure) return out;
  for (const std::string& id : broken) {
    const auto back = job.work.undo_stages.find(id);
    if (back == job.work.undo_stages.end()) continue;
    for (const plan::Stage& def : back->second) out.push_back(closing_stage(def));
  }
  return out;
}

}  // namespace

void record_outcome(Job& job, const StageStatus& stage, const StageOutcome& outcome,
                    const std::vector<std::string>& touched) {
  job.problems.insert(job.problems.end(), outcome.problems.begin(), outcome.problems.end());
  // It looks only: an unreachable member is an observation, not a failure of the job.
  if (stage.def.name == plan::stage_name::kObserve) return;
  const bool undoing = stage.added_to_undo;
  if (undoing && stage.def.restores) return;  // the ledger tells what became of it
  const bool cancelled = outcome.state == StageState::kCancelled;
  for (const std::string& id : touched) {
    if (NodeOutcome* n = job.outcome(id)) n->touched = true;
  }
  for (const std::string& id : stage.nodes) {
    NodeOutcome* n = job.outcome(id);
    if (n && undoing && n->cleanup.empty())
      n->cleanup = job.work.undo_stages.count(id) ? "put back" : "cleaned";
  }
  for (const Failure& failure : outcome.failures) {
    NodeOutcome* n = job.outcome(failure.node);
    if (n && undoing) {
      n->cleanup = "failed: " + failure.message;
    } else if (n && !has_failed(*n)) {
      mark_failed(*n, stage, failure, cancelled);
    } else if (!n) {  // a delegate failed: what it should have done for the job's nodes is not done
      const auto& about = stage.def.about;
      for (NodeOutcome& node : job.nodes) {
        if ((about.empty() || contains(about, node.node)) && !has_failed(node))
          mark_failed(node, stage, failure, cancelled);
      }
    }
  }
}

bool stops_job(Job& job, const StageStatus& stage, const StageOutcome& outcome) {
  const auto stop = [&](std::string reason, std::string error) {
    job.reason = std::move(reason);
    job.error = std::move(error);
    return true;
  };
  if (outcome.state == StageState::kInterrupted) return stop("interrupted", outcome.error);
  // Of what puts nodes in order it says nothing about the job, which had its reason before.
  if (outcome.state == StageState::kCancelled && !stage.undoes())
    return stop("cancelled", "cancelled on request");
  if (stage.def.name == plan::stage_name::kObserve && !outcome.error.empty())
    return stop("observe_failed", outcome.error);
  if (stage.def.name != plan::stage_name::kCheck || !plan::kind_of(job.kind).joins) return false;
  // Losing a manager before the first change would make another plan: nothing was changed yet, so
  // say so and stop.
  for (const NodeOutcome& n : job.nodes) {
    const auto role = job.work.roles.find(n.node);
    if (n.state == OutcomeState::kFailed && role != job.work.roles.end() &&
        role->second == fleet::Role::kManager) {
      job.hint = n.hint;
      return stop("check_failed", cause_line(n) + "; nothing was changed");
    }
  }
  return false;
}

std::vector<StageStatus> closing_stages(const Job& job, const fleet::Snapshot& fleet) {
  const bool had = std::any_of(job.stages.begin(), job.stages.end(), [](const StageStatus& s) {
    return s.added_to_undo && !s.def.restores;
  });
  if (had || job.reason == "interrupted") return {};
  std::vector<std::string> broken;
  bool lost_manager = false;
  for (const NodeOutcome& n : job.nodes) {
    const bool left_halfway = n.state == OutcomeState::kRunning && !job.reason.empty();
    if (!n.touched || !(has_failed(n) || left_halfway)) continue;
    broken.push_back(n.node);
    lost_manager = lost_manager || job.work.roles.at(n.node) == fleet::Role::kManager;
  }
  if (auto back = put_back_stages(job, broken); !back.empty()) return back;
  const auto cleanup = plan::cleanup_for(job.as_plan(), fleet, broken);
  if (!cleanup) return {};
  std::vector<StageStatus> out{closing_stage(*cleanup)};
  if (!lost_manager || cleanup->peers.empty()) return out;
  // The members that stay count without those that left.
  plan::Stage observe = *cleanup;
  observe.name = plan::stage_name::kObserve;
  observe.playbook = "observe.yml";
  observe.nodes = cleanup->peers;
  observe.peers.clear();
  observe.vars.leaving.clear();
  out.push_back(closing_stage(std::move(observe)));
  return out;
}

}  // namespace clusterctl::job
