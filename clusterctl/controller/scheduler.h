// The scheduler is the thread that starts queued jobs and does the controller's periodic work.
// It wakes after every commit and at least once a second. It holds the lock except while it waits
// or assesses the health for a patch window.
#pragma once

#include <stop_token>
#include <thread>

#include "controller/backup/schedule.h"
#include "controller/jobs/confirmations.h"
#include "controller/jobs/drift_policy.h"
#include "controller/patch/schedule.h"
#include "controller/state/edit.h"
#include "job/job.h"

namespace clusterctl::controller {

class Audit;
class Core;
class Looks;
class Presence;
class Steppers;

class Scheduler {
 public:
  Scheduler(Core& core, Presence& presence, Steppers& steppers, Audit& audit, const Health& health,
            const Looks& looks);

  void start();
  // Joins the thread. It may be called repeatedly, and without start().
  void stop();

 private:
  void loop(std::stop_token stop);
  void do_periodic_work(Edit& edit);
  void pass_over_nodes(Edit& edit, const fleet::Looked& looked);
  void back_off(Edit& edit, const std::stop_token& stop);

  // Each of these returns true if it has committed a new state of one job.
  bool start_next(Edit& edit);
  bool start_job(Edit& edit, const job::Job& queued);
  bool resume_job(Edit& edit, const job::Job& paused);
  bool end_broken_chain(Edit& edit);

  Core& core_;
  Presence& presence_;
  Steppers& steppers_;
  Audit& audit_;
  const Looks& looks_;
  DriftPolicy drift_policy_;
  BackupSchedule backup_schedule_;
  PatchSchedule patch_schedule_;
  QueuedConfirmations confirmations_;
  Guarded<bool> store_refused_;  // a job could not start or continue in this round
  Guarded<bool> secrets_hidden_;
  std::jthread thread_;
};

}  // namespace clusterctl::controller
