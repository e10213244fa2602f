// Holds what a job keeps between its runs: its SSH connections, and a run that was started ahead.
// Released connections wait for the next job, which takes over their whole folder. So two jobs
// never use the same connection at once. A run outside a job counts as a job here. Any thread, but
// only one at a time for the same job.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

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
  using Steady = std::chrono::steady_clock::time_point;
  using Logins = std::map<std::string, std::string>;  // as in ansible::RunFiles

  JobShares() = default;
  JobShares(const JobShares&) = delete;
  JobShares& operator=(const JobShares&) = delete;
  ~JobShares();

  // Returns the job's control folder, and holds it from the first call on. Ends the connections of
  // earlier jobs that do not fit the `logins` of the coming run.
  Result<fs::path> control_dir(const std::string& job, const Logins& logins) EXCLUDES(mutex_);

  // The job must have its control folder, and no other run ahead.
  void keep(const std::string& job, RunAhead ahead) EXCLUDES(mutex_);
  // Returns the id of the job's run ahead if it fits. One that does not fit is withdrawn.
  std::string id_ahead(const std::string& job, const std::string& stage,
                       const std::string& playbook) EXCLUDES(mutex_);
  bool is_ahead(const std::string& id) const EXCLUDES(mutex_);
  std::optional<HeldStart> take(const std::string& id) EXCLUDES(mutex_);

  // runs.h explains these.
  void log_out(const std::string& job, const std::set<std::string>& node_ids) EXCLUDES(mutex_);
  void release(const std::string& job) EXCLUDES(mutex_);
  void discard(const std::string& job) EXCLUDES(mutex_);
  void end_idle(Steady now) EXCLUDES(mutex_);
  fs::path find_login(const std::string& node_id, const std::optional<std::string>& identity)
      EXCLUDES(mutex_);

 private:
  struct Share {
    fs::path control_dir;
    Fd hold;
    std::optional<RunAhead> ahead;
    Logins logins;                    // how each node was last reached
    std::set<std::string> inherited;  // the nodes of earlier jobs that this one has not yet used
    bool outdated = false;            // Another job has logged out of one of its nodes.
    std::set<std::string> connected;  // as the folder was at the time `listed`
    std::optional<Steady> listed;
    Steady released{};
  };
  static void end(Share& share);
  static bool offers(Share& share, const std::string& node_id,
                     const std::optional<std::string>& identity);
  Result<Share*> share_of(const std::string& job) REQUIRES(mutex_);
  std::optional<Share> extract(const std::string& job) EXCLUDES(mutex_);

  mutable Mutex mutex_;
  std::map<std::string, Share> shares_ GUARDED_BY(mutex_);
  std::vector<Share> idle_ GUARDED_BY(mutex_);  // in the order of their release
};

}  // namespace clusterctl::run
