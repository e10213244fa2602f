// Holds what a job keeps between its runs: its SSH connections, and a run that was started ahead.
// Any thread, but only one at a time for the same job.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/annotations.h"
#include "base/files.h"
#include "run/held_start.h"

namespace clusterctl::run {

struct RunAhead {
  std::string id, stage, playbook;
  HeldStart start;
};

class JobShares {
 public:
  JobShares() = default;
  JobShares(const JobShares&) = delete;
  JobShares& operator=(const JobShares&) = delete;
  ~JobShares();

  // Returns the job's control folder, and holds it from the first call on.
  Result<fs::path> control_dir(const std::string& job) EXCLUDES(mutex_);

  // The job must have its control folder, and no other run ahead.
  void keep(const std::string& job, RunAhead ahead) EXCLUDES(mutex_);
  // Returns the id of the job's run ahead if it fits. One that does not fit is withdrawn.
  std::string id_ahead(const std::string& job, const std::string& stage,
                       const std::string& playbook) EXCLUDES(mutex_);
  bool is_ahead(const std::string& id) const EXCLUDES(mutex_);
  std::optional<HeldStart> take(const std::string& id) EXCLUDES(mutex_);

  void release(const std::string& job) EXCLUDES(mutex_);

 private:
  struct Share {
    fs::path control_dir;
    Fd hold;
    std::optional<RunAhead> ahead;
  };
  static void end(Share& share);

  mutable Mutex mutex_;
  std::map<std::string, Share> shares_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::run
