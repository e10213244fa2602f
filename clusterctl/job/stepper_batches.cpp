// Takes a stepper from one batch to the next: it finishes one, and waits until the next may begin.

#include <algorithm>

#include "base/pause.h"
#include "base/time.h"
#include "job/hooks/backup.h"
#include "job/hooks/site_steps.h"
#include "job/locks.h"
#include "job/rolling/conditional.h"
#include "job/rolling/next_batches.h"
#include "job/rolling/rolling.h"
#include "job/rolling/services_gate.h"
#include "job/rolling/shutdown_gate.h"
#include "job/rolling/time_gate.h"
#include "job/rolling/verdict_gate.h"
#include "job/stepper.h"

namespace clusterctl::job {
namespace {

// A batch of a patch may have nothing to do.
bool has_work(const Job& job, int batch) {
  return std::ranges::any_of(job.live_stages(), [&](const StageStatus& s) {
    const auto is_due = [&](const std::string& id) { return meets_condition(job, s.def, id); };
    return s.def.batch == batch && !is_final(s.state) && std::ranges::any_of(s.def.nodes, is_due);
  });
}

// Returns true if the job's next step would begin a batch.
bool has_batch_ahead(Job& job) {
  const StageStatus* const next = job.next_stage();
  return next ? opens_batch(job, *next) : !job.work.later.empty();
}

auto count_given_up(const Job& job) {
  return std::ranges::count_if(
      job.nodes, [](const NodeOutcome& n) { return has_failed(n) || is_left_out(n); });
}

std::string return_of_workers(const std::string& job_id) {
  return "job " + job_id + " to bring its workers back";
}

}  // namespace

// Finishes ended batches. Returns nullopt if the next stage may begin.
std::optional<Stepper::Next> Stepper::advance_batches(std::stop_token stop_token) {
  auto done = finish_batches(job_, *c_.environment.fleet(), c_.catalog);
  if (!done.empty() && !propose(std::move(done), "job.stage", outcome_counts(job_)))
    return Next::kDetached;
  put_aside_ended_batches(job_);
  if (auto stop = stop_for_missing_services(job_, job_.next_stage())) give_up(std::move(*stop));
  if (auto stop = stop_for_site_steps(job_); stop && has_batch_ahead(job_))
    give_up(std::move(*stop));
  const StageStatus* const next = job_.next_stage();
  if (!next) return std::nullopt;
  if (auto stop = stop_before_backup(job_, *next); stop && !cancel_reaches(*next))
    give_up(std::move(*stop));
  if (is_final(next->state) || !next->run.empty()) return std::nullopt;
  const bool opens = opens_batch(job_, *next);
  if (!opens && (next->def.batch != 0 || next->undoes() || type_of(next->def).spreads))
    return std::nullopt;
  // A cancel or a pause comes first, so that the job does not fail at the gate instead.
  if (cancel_reaches(*next) || (!next->undoes() && pause_wanted())) return std::nullopt;
  if (const auto paused = pause_for_shutdown(next->def.name)) return paused;
  return opens ? pass_batch_gate(*next, stop_token) : take_locks(0, stop_token);
}

std::optional<Stepper::Next> Stepper::pause_for_shutdown(std::string_view before) {
  if (!holds_only_batches(job_) || !job_.reason.empty()) return std::nullopt;
  const bool waits = must_wait_for_start(job_, c_.present().around({}));
  note_wait_for_start(job_, waits);
  return waits ? std::optional(pause(before, true)) : std::nullopt;
}

// Plans further batches. It gives up no node while another job has nodes out of service, because
// the reason may end with that job.
Stepper::Next Stepper::plan_more(std::stop_token stop) {
  constexpr std::string_view kNext = "its next batch";
  if (cancel_wanted()) give_up_cancelled();
  if (auto failed = too_many_failures(job_)) give_up(std::move(*failed));
  if (!job_.reason.empty()) return Next::kContinue;
  if (const auto paused = pause_for_shutdown(kNext)) return *paused;
  const std::string other =
      holds_only_batches(job_) ? c_.environment.other_job_with_workers(job_.id) : "";
  if (awaited_ == return_of_workers(other))
    return pause_wanted() ? pause(kNext) : wait_for(return_of_workers(other), stop);
  Job planned = job_;
  const Status ok = plan_next_batches(planned, *c_.environment.fleet(), c_.catalog);
  if (!other.empty() && (!ok || count_given_up(planned) > count_given_up(job_)))
    return wait_for(return_of_workers(other), stop);
  job_ = std::move(planned);
  if (!ok) give_up(Stop{ok.error().reason, ok.error().message, ok.error().hint});
  return Next::kContinue;
}

std::optional<Stepper::Next> Stepper::pass_batch_gate(const StageStatus& first,
                                                      std::stop_token stop_token) {
  const int batch = first.def.batch;
  if (!too_many_failures(job_)) {
    if (ends_canaries(job_)) return pause(first.def.name, true);
    if (const auto waits = wait_between_batches(batch, stop_token)) return waits;
    if (!await_verdict(stop_token)) return Next::kDetached;
    if (!job_.reason.empty()) return std::nullopt;
    if (is_too_late_for(batch) && leave_out_for_time(job_, batch, *c_.environment.fleet())) {
      skip_planned();
      return Next::kContinue;
    }
    renew_roles_of_batch(job_, batch, *c_.environment.fleet(), c_.catalog);
    if (const auto waits = has_work(job_, batch) ? take_locks(batch, stop_token) : std::nullopt)
      return waits;
    if (const auto paused = pause_for_shutdown(first.def.name)) return paused;
  }
  // The other job may end or begin while the budget is counted, so it is looked for twice.
  std::string other = c_.environment.other_job_with_workers(job_.id);
  FleetCache& fleet = c_.present();
  if (auto stop = pass_gate(job_, first, fleet, c_.environment.waiting_drains())) {
    if (other.empty()) other = c_.environment.other_job_with_workers(job_.id);
    if (stop->reason == "budget" && holds_only_batches(job_) && !other.empty())
      return wait_for(return_of_workers(other), stop_token);
    give_up(std::move(*stop));
    return std::nullopt;
  }
  if (!has_work(job_, batch) || !drop_outdated_batches(job_, batch, fleet, c_.catalog))
    return std::nullopt;
  return Next::kContinue;
}

std::optional<Stepper::Next> Stepper::wait_between_batches(int batch, std::stop_token stop) {
  const Time now = c_.clock.now();
  if (earliest_batch_start(job_, now) == now || !has_work(job_, batch) || is_too_late_for(batch))
    return std::nullopt;
  return wait_for(format_duration(*job_.request.batch_wait) + " before the next batch", stop);
}

// A change of the patch policy brings the stored end time forward.
bool Stepper::is_too_late_for(int batch) {
  if (!job_.request.until || !holds_only_batches(job_) || !has_work(job_, batch)) return false;
  if (const auto stored = c_.environment.current(job_.id))
    job_.request.until = stored->request.until;
  return !batch_fits(job_, batch, earliest_batch_start(job_, c_.clock.now()));
}

// Returns nullopt once the job holds the nodes of the batch. Batch 0 needs all of its nodes.
std::optional<Stepper::Next> Stepper::take_locks(int batch, std::stop_token stop) {
  if (!holds_only_batches(job_) || job_.held_batch == batch) return std::nullopt;
  Proposal held{job_, {}, "", ""};
  held.job.held_batch = batch;
  held.takes_locks = true;
  const auto done = store(held);
  if (!done) {
    looked_.reset();  // The other job may change the managers meanwhile.
    is_unbroken_ = false;
    return done.error().reason == "busy" ? wait_for(done.error().message, stop) : Next::kDetached;
  }
  job_.held_batch = batch;
  if (batch == 0) renew_before_batches(job_, *c_.environment.fleet(), c_.catalog);
  // After a wait, all that was decided before the locks is decided again.
  return std::exchange(awaited_, "").empty() ? std::nullopt : std::optional(Next::kContinue);
}

// Says once what the job waits for, and lets a moment pass.
Stepper::Next Stepper::wait_for(const std::string& what, std::stop_token stop) {
  has_news_ = false;
  c_.environment.rest(job_.id);
  c_.runs.release(job_.id);
  if (std::exchange(awaited_, what) != what && !propose({}, "job.stage", "waiting for " + what))
    return Next::kDetached;
  return pause_for(std::chrono::milliseconds(250), stop) ? Next::kContinue : Next::kDetached;
}

// Waits for the cluster to be as well as it was, and gives up otherwise. Returns false on `stop`.
bool Stepper::await_verdict(std::stop_token stop) {
  constexpr std::chrono::milliseconds kRound(250);
  for (auto left = c_.defaults.verdict_patience; job_.troubles_before; left -= kRound) {
    const auto troubles = new_troubles(job_, c_.environment.troubles());
    if (troubles.empty() || cancel_wanted()) break;
    if (left < kRound) {
      give_up(stop_for_troubles(job_, troubles));
      break;
    }
    if (!pause_for(kRound, stop)) return false;
  }
  return true;
}

}  // namespace clusterctl::job
