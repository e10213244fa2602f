// Before its run, a shim may hold an Ansible that was started ahead. After its run, it watches the
// SSH connections that the run has opened for its job.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "run/connections.h"
#include "run/processes.h"
#include "run/supervisor.h"

namespace clusterctl::run {
namespace {

constexpr std::chrono::milliseconds kLongestStart{20000};  // The daemon waits longer than this.
constexpr std::chrono::milliseconds kConnectionGrace{2000};
constexpr int kHoldTick = 5;  // milliseconds

// Ansible looks for further variables beside the link, and not beside the file.
bool link_inventory(const RunDir& dir) {
  const fs::path vars = dir.child() / dir.group_vars().filename();
  return ::symlink(dir.group_vars().c_str(), vars.c_str()) == 0 &&
         ::symlink(dir.inventory().c_str(), dir.held_inventory().c_str()) == 0;
}

}  // namespace

// Ansible reads the pipe first, and finds its inventory only once the run has begun.
void Supervisor::start_ahead() {
  auto record = read_run_record(dir_);
  if (!record) return;
  record_ = std::move(*record);
  std::vector<std::string> argv = record_.argv;
  const auto inventory = std::ranges::find(argv, dir_.inventory().string());
  if (inventory == argv.end() || !open_channels()) return;
  *inventory = dir_.held_inventory().string();
  argv.insert(inventory, {dir_.turn().string(), "-i"});
  held_ = ::mkfifo(dir_.turn().c_str(), 0600) == 0 && start_child(std::move(argv));
}

// Returns false if the child is of no use, because it has ended or does not wait for its turn.
bool Supervisor::release_child() {
  const auto deadline = std::chrono::steady_clock::now() + kLongestStart;
  while (held_ && std::chrono::steady_clock::now() < deadline) {
    // The pipe opens only once it has a reader, which goes on when it is closed again.
    const Fd turn(::open(dir_.turn().c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
    if (turn.valid()) {
      if (!link_inventory(dir_)) break;
      held_ = false;
      return true;
    }
    siginfo_t ended{};
    ::waitid(P_PID, static_cast<id_t>(child_), &ended, WEXITED | WNOHANG | WNOWAIT);
    if (ended.si_pid != 0) break;
    ::poll(nullptr, 0, kHoldTick);
  }
  drop_held_child();
  return false;
}

void Supervisor::drop_held_child() {
  if (!std::exchange(held_, false)) return;
  ::kill(-child_, SIGKILL);
  ::waitpid(child_, nullptr, 0);
}

// A run that was killed may have left a connection in the middle of its work.
bool Supervisor::keeps_connections() const {
  return record_.shares_connections && !ending_now_ && !lease_lost_ && ended_ &&
         ended_->signal == 0;
}

// An idle connection ends by itself after ControlPersist, and this shim with the last of them.
void Supervisor::watch_connections() {
  lock_.reset();
  pipe_.reset();
  output_reader_.reset();
  events_.reset();
  log_.reset();
  redactor_.reset();
  while (!childless_ && !lease_.lost() && !end_unless_held(record_.control_dir)) {
    poll_inputs(kTick);
    reap();
  }
  const auto began = std::chrono::steady_clock::now();
  for (reap(); !childless_; reap()) {
    const auto waited = std::chrono::steady_clock::now() - began;
    if (waited > 2 * kConnectionGrace) return;
    for (const pid_t pid : children_of(::getpid()))
      ::kill(pid, waited > kConnectionGrace ? SIGKILL : SIGTERM);
    poll_inputs(kOrphanTick);
  }
  end_unless_held(record_.control_dir);
}

}  // namespace clusterctl::run
