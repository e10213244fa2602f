#include "controller/jobs/takeover.h"

#include <algorithm>
#include <optional>

#include "controller/jobs/continuation.h"
#include "controller/jobs/job_queue.h"
#include "controller/state/core.h"
#include "plan/plan.h"
#include "plan/stage_types.h"

namespace clusterctl::controller {
namespace {

// Returns the stage and the first node at which a lost lead has interrupted the job.
std::optional<std::string> place_of_loss(const job::Job& job) {
  const auto stage =
      std::ranges::find(job.stages, job::StageState::kInterrupted, &job::StageStatus::state);
  if (job.state != job::State::kInterrupted || stage == job.stages.end() || !stage->orphaned)
    return std::nullopt;
  return stage->def.name + " " + (stage->nodes.empty() ? "" : std::ranges::min(stage->nodes));
}

// The lead may have been lost with the power, and then the machines have just been switched on.
bool shuts_cluster_down(const job::Job& job) {
  return std::ranges::any_of(
      job.stages, [](const job::StageStatus& stage) { return type_of(stage.def).begins_shutdown; });
}

// The later steps of an applied plan wait for the continuation, instead of being cancelled.
void take_place_in_plan(const State& now, const job::Job& old, job::Job& next, Change& change) {
  next.chain = {old.chain.plan, "", old.chain.removes};
  for (const auto& [id, stored] : now.jobs) {
    if (stored->state != job::State::kQueued || stored->chain.after != old.id) continue;
    job::Job& later = change.jobs[id] = *stored;
    later.chain.after = next.id;
    ++later.resource_version;
  }
}

Status put_continuation(Edit& edit, const std::string& job_id, const std::string& place) {
  const State after = apply(*edit.state(), edit.change);
  const job::Job& old = *after.jobs.at(job_id);
  const Origin origin{.initiator = old.initiator,
                      .continues = &old,
                      .what = {.resume = true, .by_itself = true},
                      .state = &after};
  const auto request = continuation_request(after, old, origin.what, edit.now());
  if (!request) return fail(request.error());
  const auto plan = plan::make_plan(*after.fleet, edit.core().catalog(), *request);
  if (!plan) return fail(plan.error());
  const auto made = put_new_job(edit, plan::pinned(*request, *plan, *after.fleet), *plan, origin);
  if (!made) return fail(made.error());
  job::Job& next = edit.change.jobs.at(made->id);
  next.continuation.resumed_at = old.continuation.resumed_at;
  next.continuation.resumed_at.insert(place);
  take_place_in_plan(after, old, next, edit.change);
  edit.change.by = old.initiator;
  edit.change.what = plan->title;
  return {};
}

}  // namespace

void orphan_open_runs(Edit& edit) {
  const auto now = edit.state();
  for (const auto& [id, stored] : now->jobs) {
    const auto open = std::ranges::find_if(stored->stages, [](const job::StageStatus& stage) {
      return !stage.run.empty() && !is_final(stage.state);
    });
    if (job::is_final(stored->state) || open == stored->stages.end()) continue;
    job::Job& job = edit.change.jobs[id] = *stored;
    job.stages[open.index()].orphaned = true;
    ++job.resource_version;
  }
}

void resume_if_orphaned(Edit& edit, const std::string& job_id) {
  job::Job& job = edit.change.jobs.at(job_id);
  const auto place = place_of_loss(job);
  const auto stored = edit.core().job(job_id);  // The end of a job drops its request for a pause.
  if (!place || job.cancel_requested || (stored && stored->pause.requested)) return;
  const auto warn = [&job](const std::string& why, const std::string& hint) {
    job.warnings.push_back({"not_resumed", "the job was not resumed by itself: " + why, hint, ""});
  };
  if (shuts_cluster_down(job)) {
    warn("it might switch off machines that have just been switched on",
         "`clusterctl job resume` goes on with the shutdown");
  } else if (job.continuation.resumed_at.contains(*place)) {
    warn("a leader was lost at the same place before",
         "find out whether the job brings controllers down");
  } else if (auto put = put_continuation(edit, job_id, *place); !put) {
    warn(put.error().message, put.error().hint);
  }
}

}  // namespace clusterctl::controller
