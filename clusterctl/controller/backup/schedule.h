// The schedule starts the backups that the policy or a new key makes due.
// It also notices changes of their files. The scheduler's thread calls it.
#pragma once

#include "base/clock.h"
#include "controller/state/edit.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

bool backup_is_under_way(const State& state);

class BackupSchedule {
 public:
  void queue_due_job(Edit& edit);

 private:
  struct Memory {
    Time scanned{};
    // A refused backup is planned again after a pause, or when the policy changes.
    Time refused{};
    fleet::BackupPolicy refused_policy;
  };
  Guarded<Memory> memory_;
};

}  // namespace clusterctl::controller
