#include <algorithm>

#include "job/hooks/survey.h"
#include "job/stepper.h"

namespace clusterctl::job {
namespace {

constexpr const char* kAwaitedGuards = "the guards of volumes";
// A run that finds nothing to guard ends sooner, and is not worth a line.
constexpr std::chrono::seconds kUnmentionedWait{5};

}  // namespace

// Returns nullopt if the stage may start now. The job keeps its logins, which the run shares.
std::optional<Stepper::Next> Stepper::await_guards(const StageStatus& stage, bool may_pause,
                                                   const std::stop_token& stop) {
  const auto mention_at = std::chrono::steady_clock::now() + kUnmentionedWait;
  bool mentioned = false;
  GuardAnswer answer;
  while ((answer = c_.environment.await_guards(job_, stage)).waits) {
    if (stop.stop_requested()) return Next::kDetached;
    if (cancel_reaches(stage) || (may_pause && pause_wanted())) {
      awaited_ = kAwaitedGuards;
      return Next::kContinue;
    }
    c_.runs.start_ahead(job_.id, stage.def.name, stage.def.playbook, c_.ids);
    if (mentioned || (!answer.has_work && std::chrono::steady_clock::now() < mention_at)) continue;
    mentioned = true;
    awaited_ = kAwaitedGuards;
    if (!propose({}, "job.stage", "waiting for " + awaited_)) return Next::kDetached;
  }
  if (answer.report.is_object()) add_task_warnings(job_, answer.report, "");
  if (!answer.failure.empty()) {
    const std::string what = "the guards of volumes could not be placed: " + answer.failure;
    if (type_of(stage.def).guards == plan::Guards::kRequired) {
      std::erase_if(job_.warnings, [](const Problem& w) { return w.code == "guards_failed"; });
      give_up(Stop{"guards_failed", what,
                   "a package may restart Docker and start a service without its data; remove the "
                   "cause, then resume the job"});
      return Next::kContinue;
    }
    if (std::ranges::count(job_.warnings, "guards_failed", &Problem::code) == 0) {
      job_.warnings.push_back({"guards_failed", what,
                               "check with `clusterctl health` that each service has its data",
                               ""});
    }
  }
  // After a long wait, all that was decided before it is decided again.
  return mentioned ? std::optional(Next::kContinue) : std::nullopt;
}

}  // namespace clusterctl::job
