// The daemon's process: it opens the store and runs the leader on it. Only the main thread uses it.
#pragma once

#include <memory>

#include "daemon_setup.h"
#include "leader.h"

namespace clusterctl {

class Daemon {
 public:
  explicit Daemon(DaemonConfig config) : setup_(std::move(config)) {}

  Status start();
  void stop() { leader_.reset(); }

 private:
  DaemonSetup setup_;
  std::unique_ptr<Leader> leader_;
};

}  // namespace clusterctl
