#include "controller/jobs/job_stop.h"

#include <optional>

#include "base/log.h"
#include "controller/state/core.h"
#include "job/limits.h"
#include "job/rolling/rolling.h"

namespace clusterctl::controller {
namespace {

// Returns the reason why a running job must end now, if there is one.
std::optional<job::Overrun> exceeded_limit(const Core& core, const job::Job& job) {
  const auto now = core.clock().now();
  const job::StageStatus* stage = job::running_stage(job);
  const bool gone = stage && job::has_lost_its_nodes(*stage, *core.fleet(), now);
  if (!gone && !job.request.timeout && !job.request.silence_timeout) return std::nullopt;
  const auto last = stage ? core.runs().last_output(stage->run) : std::nullopt;
  // Limits never stop an undo stage, unless all of its nodes are gone.
  if (gone && stage->undoes() && now - last.value_or(now) >= job::kGoneWait)
    (void)core.runs().cancel(stage->run, true);
  if (job.overrun.at) return std::nullopt;
  auto passed = job::overrun(job, now, last);
  return passed ? passed : job::lost_nodes_overrun(job, *core.fleet(), now, last);
}

}  // namespace

Status stop_runs(run::Runs& runs, const job::Job& job, bool all_runs) {
  for (const job::StageStatus& stage : job.stages) {
    if (stage.run.empty() || is_final(stage.state)) continue;
    const bool spared = stage.undoes() || (!job.cancel_now && job::completes_batch(job, stage));
    if (spared && !all_runs) continue;
    const auto asked = runs.cancel(stage.run, job.cancel_now);
    // A run whose directory is gone has nothing left to stop.
    if (!asked && asked.error().code != Code::kNotFound) return asked;
  }
  return {};
}

void close_pause(job::Job& job, Time now) {
  if (job.pause.since) job.pause.sum += now - *job.pause.since;
  job.pause.since.reset();
  job.pause.requested = false;
}

void enforce_time_limits(Edit& edit) {
  const auto now = edit.now();
  const auto jobs = edit.state();
  for (const auto& [id, stored] : jobs->jobs) {
    if (stored->state != job::State::kRunning) continue;
    const auto passed = exceeded_limit(edit.core(), *stored);
    const bool at_once = stored->overrun.at && !stored->cancel_now &&
                         now - *stored->overrun.at >= job::kOverrunGrace;
    if (!passed && !at_once) continue;
    job::Job job = *stored;
    if (passed) job.overrun = *passed;
    job.cancel_requested = true;
    job.cancel_now = job.cancel_now || at_once;
    ++job.resource_version;
    edit.change.add_event("job.stage", "", id, job.overrun.error);
    edit.change.jobs[id] = job;
    Status done = edit.commit();
    if (done) done = stop_runs(edit.core().runs(), job);
    if (!done) log::warn("job {}: {}", id, done.error().line());
  }
}

}  // namespace clusterctl::controller
