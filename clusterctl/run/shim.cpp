#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <print>
#include <string>
#include <system_error>

#include "run/held_start.h"
#include "run/supervisor.h"

namespace clusterctl::run {
namespace {

// Detaches from the daemon's session, terminal, descriptors, working directory and signals.
void detach() {
  ::setsid();
  (void)!::chdir("/");
  ::umask(077);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE, SIGUSR1, SIGUSR2})
    ::signal(signal, SIG_IGN);
  const int null = ::open("/dev/null", O_RDWR);
  for (const int fd : {0, 1, 2}) ::dup2(null, fd);
  if (null > 2) ::close(null);
}

void tell(Fd& ready, std::string_view text) {
  (void)!write_all(ready.get(), text);
  ready.reset();
}

// Returns false if the daemon has withdrawn the run, or has ended.
bool await_turn(const RunDir& dir, Supervisor& supervisor, const Fd& daemon) {
  supervisor.start_ahead();
  char byte = 0;
  ssize_t n = 0;
  while ((n = ::read(daemon.get(), &byte, 1)) < 0 && errno == EINTR) {
  }
  if (n == 1) return true;
  supervisor.drop_held_child();
  // Only the folder of a run that was never prepared goes. A prepared run may be committed, and
  // then the next daemon starts it.
  std::error_code ignored;
  if (read_run_record(dir) && !path_exists(dir.events())) fs::remove_all(dir.path, ignored);
  return false;
}

[[noreturn]] void shim(const RunDir& dir, Fd ready, bool ahead) {
  detach();
  Supervisor supervisor(dir);
  if (!ahead || await_turn(dir, supervisor, ready)) {
    std::string problem;
    switch (supervisor.begin(problem)) {
      case Supervisor::Begin::kStarted:
        tell(ready, "ok");
        supervisor.run();
        supervisor.watch_connections();
        break;
      case Supervisor::Begin::kRanAlready:
        tell(ready, "ok");
        break;
      case Supervisor::Begin::kFailed:
        tell(ready, problem);
        break;
    }
  }
  supervisor.drop_held_child();
  ::_exit(0);
}

// The daemon gets the shim's answer through its own socket, when it gives the run its turn.
int fork_ahead(const fs::path& dir) {
  ::close_range(kTurnDescriptor + 1, ~0U, 0);
  if (::fcntl(kTurnDescriptor, F_SETFD, FD_CLOEXEC) != 0) return kExitUsage;
  const pid_t pid = ::fork();
  if (pid == 0) shim(RunDir{dir}, Fd(kTurnDescriptor), true);
  return pid < 0 ? kExitInternal : kExitOk;
}

}  // namespace

int run_shim(const fs::path& dir, bool ahead) {
  if (!dir.is_absolute()) {
    std::print(stderr, "run-shim needs the absolute path of a run directory\n");
    return kExitUsage;
  }
  if (ahead) return fork_ahead(dir);
  ::close_range(3, ~0U, 0);
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return kExitInternal;
  Fd reader(ends[0]), writer(ends[1]);
  const pid_t pid = ::fork();
  if (pid < 0) return kExitInternal;
  if (pid == 0) {
    reader.reset();
    shim(RunDir{dir}, std::move(writer), false);
  }
  writer.reset();
  std::string answer;
  char buffer[4096];
  for (;;) {
    const ssize_t n = ::read(reader.get(), buffer, sizeof buffer);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) break;
    answer.append(buffer, static_cast<size_t>(n));
  }
  if (answer == "ok") return kExitOk;
  std::print("{}\n", answer.empty() ? "the shim died before it could start the run" : answer);
  return kExitInternal;
}

}  // namespace clusterctl::run
