// The shim's main loop, which runs one playbook and records its output, events and exit.
// It also acts on cancel requests and on the lease. It is single-threaded and uses process-wide
// state (signals, waitpid for any child), so it must never run inside the daemon.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/files.h"
#include "base/process.h"
#include "run/lease_watch.h"
#include "run/output_log.h"
#include "run/redactor.h"
#include "run/run_dir.h"

namespace clusterctl::run {

class Supervisor {
 public:
  explicit Supervisor(RunDir dir) : dir_(std::move(dir)) {}

  // Starts the child before the run is prepared, and holds it. If that fails, `begin` starts it.
  void start_ahead();
  void drop_held_child();

  enum class Begin { kStarted, kRanAlready, kFailed };
  // Takes the lock, creates `started` and starts the child. On kFailed, `problem` gives the reason;
  // if `started` exists by then, the run is recorded as finished.
  Begin begin(std::string& problem);
  // Returns when exit.json is written, and the child and all its descendants have exited. Only the
  // SSH connections that the job shares may be left.
  void run();
  // Returns when those have ended too. It ends them once the job or the lease does.
  void watch_connections();

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  // A `cancel` and a lost lease are seen within the first. The second holds while processes end.
  static constexpr std::chrono::milliseconds kTick{200}, kOrphanTick{20};

  Status claim(bool& ran_already);
  Status open_logs();
  Status hold_connections();
  Status open_channels();
  Status make_child_dir();
  Status start_child(std::vector<std::string> argv);
  bool release_child();
  bool keeps_connections() const;
  [[noreturn]] void become_child(std::vector<std::string>& words, int error_fd);
  void poll_inputs(std::chrono::milliseconds tick);
  void pump_output(size_t limit);
  void pump_events(size_t limit);
  void write_events(std::string_view lines);
  bool try_write(std::string_view lines);
  void wait_for_space();
  void reap();
  void check_cancel();
  void check_lease();
  void end_orphans();
  void finish(Exit exit);

  RunDir dir_;
  RunRecord record_;
  std::optional<FileLock> lock_;
  std::unique_ptr<Redactor> redactor_;
  std::unique_ptr<OutputLog> log_;
  Fd exit_file_, output_reader_, output_writer_, pipe_, events_, signals_;
  Fd hold_;                  // on the control folder
  std::string event_bytes_;  // beginning of an event line
  bool overlong_ = false;    // the present event line is being dropped
  std::string waiting_;      // lines for which the disk has no space
  bool events_lost_ = false;
  pid_t child_ = 0;
  bool held_ = false;  // The child was started ahead, and has not had its turn.
  std::optional<ExitStatus> ended_;
  bool childless_ = false;
  bool only_connections_ = false;  // Nothing else is left of the run.
  bool ending_now_ = false;
  std::optional<TimePoint> kill_at_;  // when the child's process group gets SIGKILL
  std::optional<TimePoint> orphans_since_;
  bool gave_up_ = false;
  LeaseWatch lease_;
  std::optional<std::string> lease_lost_;  // the reason
};

}  // namespace clusterctl::run
