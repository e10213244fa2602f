// Shows plans with their confirmation, and refuses work whose plan has outgrown it.
// plan/confirmation.h says what a confirmation covers.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <thread>

#include "base/error.h"
#include "controller/jobs/jobs.h"
#include "controller/state/edit.h"
#include "job/job.h"
#include "plan/rules/losses.h"

namespace clusterctl::controller {

class Core;

// Returns the plan as the API shows it. Any thread may call these two.
Json plan_to_confirm(const Core& core, const fleet::Snapshot& fleet, const plan::Request& request,
                     const plan::Plan& plan);
// Accepts a request without a confirmation. A refusal carries the new plan.
Status check_confirmation(const Core& core, const fleet::Snapshot& fleet,
                          const plan::Request& request, const plan::Plan& plan);

// Checks the confirmations of queued jobs. It belongs to the scheduler, whose thread calls it. A
// job that has waited stays in the queue while a thread of its own surveys its nodes again.
class QueuedConfirmations {
 public:
  QueuedConfirmations(Core& core, Jobs::LastLook looked);

  void note_waiting(Edit& edit, const job::Job& job);
  // Returns false while the job needs a survey, which this starts. Its end wakes the scheduler.
  bool is_ready(Edit& edit, const job::Job& job);
  // `job` has just taken `plan`.
  Status check(Edit& edit, const job::Job& job, const plan::Plan& plan);
  void forget_unqueued(Edit& edit);
  // Joins the surveys after the scheduler's thread has ended. The caller must not hold an Edit.
  void stop();

 private:
  struct Resurvey {
    bool ended = false;
    std::optional<plan::Survey> survey;
    std::jthread thread;
  };
  void survey_again(const job::Job& job);

  Core& core_;
  const Jobs::LastLook looked_;
  const Time began_;  // Older jobs have waited for the daemon's start.
  Guarded<std::set<std::string>> waited_;
  Guarded<std::map<std::string, Resurvey>> surveys_;  // by job id
};

}  // namespace clusterctl::controller
