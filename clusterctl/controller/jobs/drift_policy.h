// The drift policy `auto`, which queues update and verify jobs without being asked.
// Under any policy, it keeps a service up to date with the nodes that it follows.
// It queues one job per cause and leaves to the operator whatever that job could not fix.
#pragma once

#include <string>

#include "controller/state/edit.h"

namespace clusterctl::controller {

class DriftPolicy {
 public:
  // Commits the jobs that are due. It does nothing while the controller is isolated or a job is
  // paused.
  void queue_due_jobs(Edit& edit);

 private:
  Guarded<std::string> last_refusal_;  // keeps the log from repeating it
};

}  // namespace clusterctl::controller
