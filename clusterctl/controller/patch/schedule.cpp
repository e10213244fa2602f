#include "controller/patch/schedule.h"

#include <format>

#include "base/log.h"
#include "controller/patch/calendar.h"
#include "controller/patch/reports.h"
#include "controller/patch/window_run.h"
#include "controller/patch/window_work.h"

namespace clusterctl::controller {
namespace {

void end_hold_of_finished_job(const State& state, fleet::PatchPolicy& policy) {
  const auto jobs = with_continuations(state, policy.failed_job);
  if (jobs.empty() || jobs.back()->state != job::State::kSucceeded) return;
  policy.hold.reset();
  policy.failed_job.clear();
  policy.acknowledged = true;
  std::erase_if(policy.left, [&](const std::string& id) {
    const job::NodeOutcome* n = jobs.back()->outcome(id);
    return n && n->state == job::OutcomeState::kSucceeded;
  });
}

void open_window(fleet::PatchPolicy& policy, const fleet::PatchWindow& window) {
  policy.run.emplace().window = window;
  policy.noticed = window.start;
}

// Any number of missed windows make one report.
void report_missed_window(Edit& edit, fleet::PatchPolicy& policy, const Calendar& calendar,
                          const fleet::PatchWindow& window) {
  const fleet::PatchWindow first = calendar.next_after(policy.noticed);
  const bool was_busy = !policy.reports.empty() && !policy.reports.back().jobs.empty() &&
                        policy.reports.back().ended >= window.end;
  std::string why = was_busy ? "the job of an earlier window had not ended"
                             : "the controller did not run then, or its clock has jumped";
  if (first.start < window.start) why += std::format("; so were all since {}", first.text);
  open_window(policy, window);
  close_window(
      edit, policy, fleet::PatchResult::kMissed,
      {"window_missed", why, "wait for the next window, or run `clusterctl node patch --all` now"});
}

// A new leader may lack the time zone, for example.
void hold_without_calendar(Edit& edit, fleet::PatchPolicy& policy, const Error& error) {
  if (policy.hold) return;
  policy.hold = obstacles_in(error).front();
  policy.hold->hint += std::format("; then run `{}`", fleet::kResumePatching);
  open_window(policy, {edit.now(), edit.now(), policy.times.window});
  close_window(edit, policy, fleet::PatchResult::kRefused, *policy.hold);
}

void open_due_window(Edit& edit, fleet::PatchPolicy& policy) {
  const auto calendar = Calendar::read(policy.times);
  if (!calendar) return hold_without_calendar(edit, policy, calendar.error());
  const Time now = edit.now();
  const fleet::PatchWindow last = calendar->last_by(now);
  const bool is_open = now < last.end;
  const fleet::PatchWindow ended =
      is_open ? calendar->last_by(last.start - std::chrono::seconds(1)) : last;
  if (ended.start > policy.noticed && !was_opened(policy, ended))
    return report_missed_window(edit, policy, *calendar, ended);
  if (!is_open || last.start <= policy.since || was_opened(policy, last)) return;
  open_window(policy, last);
  if (policy.hold) close_window(edit, policy, fleet::PatchResult::kRefused, *policy.hold);
}

}  // namespace

PatchSchedule::PatchSchedule(Core& core, const Health& health)
    : core_(core), health_(health), started_(core.clock().now()) {}

// Returns null while the looks after a start may not have found all faults again.
std::shared_ptr<const Assessment> PatchSchedule::settled_health(Time now) const {
  auto health = health_.assess();
  const auto settling = core_.settings().looks.pace.manager_interval * kLooksAtStart;
  const bool is_early =
      health->looked->off.empty() &&
      (health->looked->catching_up || std::chrono::abs(now - started_) < settling);
  return is_early ? nullptr : health;
}

void PatchSchedule::step() {
  const auto state = core_.state();
  const fleet::PatchPolicy& seen = fleet::patch_policy_of(*state->fleet);
  const Time now = core_.clock().now();
  if (seen.run ? awaits_job(*state, *seen.run, now) : !seen.is_on()) return;
  // Each try of a window that waits plans all of its nodes.
  const std::chrono::seconds pause(seen.run ? 10 : 1);
  if (&seen == idle_with_.get() && std::chrono::abs(now - idle_at_) < pause) return;
  const auto health = seen.run ? settled_health(now) : nullptr;

  Edit edit(core_, Caller::daemon("scheduler"));
  if (edit.fleet()->patch_policy.get() != &seen) return;  // That commit causes another step.
  fleet::PatchPolicy policy = seen;
  end_hold_of_finished_job(*edit.state(), policy);
  policy.run ? advance_window(edit, policy, health.get()) : open_due_window(edit, policy);
  idle_with_ = state->fleet->patch_policy;
  idle_at_ = now;
  if (policy == seen) return;
  edit.change.patch_policy = std::make_shared<fleet::PatchPolicy>(std::move(policy));
  if (auto done = edit.commit(); !done)
    log::debug("the patch policy cannot go on: {}", done.error().line());
}

void hold_patches_after_restore(Edit& edit) {
  fleet::PatchPolicy policy = fleet::patch_policy_of(*edit.fleet());
  if (!policy.is_on() && !policy.run) return;
  policy.run.reset();
  policy.failed_job.clear();
  policy.since = policy.noticed = edit.now();
  if (policy.is_on()) {
    policy.hold = {"restored", "this controller was restored from a backup",
                   std::format("if it is the only controller of this cluster, run `{}`",
                               fleet::kResumePatching)};
  }
  edit.change.patch_policy = std::make_shared<fleet::PatchPolicy>(std::move(policy));
}

}  // namespace clusterctl::controller
