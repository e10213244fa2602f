// Picks a subcommand: the daemon, the supervisor of one playbook run, the controllers' etcd, the
// daemon's own backup, or, for everything else, the command line.
#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "backup/save_process.h"
#include "cli/app.h"
#include "daemon/installation.h"
#include "daemon/record_check.h"
#include "daemon/serve.h"
#include "daemon/serve_arguments.h"
#include "discover/dialogue.h"
#include "lead/etcd_process.h"
#include "run/held_start.h"
#include "run/runs.h"

namespace {

struct Subcommand {
  std::string_view name;
  int (*run)(int argc, char** argv);
};

// An internal command that the daemon starts for each playbook run.
int run_shim(int argc, char** argv) {
  const bool ahead = argc == 4 && std::string_view(argv[3]) == clusterctl::run::kAheadOption;
  if (argc != 3 && !ahead) {
    std::fprintf(stderr, "usage: clusterctl run-shim DIR\n");
    return clusterctl::kExitUsage;
  }
  return clusterctl::run::run_shim(argv[2], ahead);
}

// An internal command that the unit clusterctl-etcd or the daemon starts.
int run_etcd(int argc, char** argv) {
  const bool alone = argc == 4 && std::string_view(argv[3]) == "--alone";
  if (argc != 3 && !alone) {
    std::fprintf(stderr, "usage: clusterctl run-etcd STATE_DIR\n");
    return clusterctl::kExitUsage;
  }
  const clusterctl::Error error = clusterctl::lead::exec_etcd(argv[2], alone);
  std::fprintf(stderr, "error: %s\n", error.line().c_str());
  return clusterctl::exit_code(error.code);
}

// An internal command that the daemon starts to back up its state.
int run_backup(int, char**) {
  return clusterctl::backup::run_backup_child(clusterctl::daemon::check_records);
}

// Opens /dev/null on each closed standard stream. Otherwise the next file opened would get that
// descriptor and receive our messages. Returns true if standard output was closed.
bool fill_closed_streams() {
  bool output = false;
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(fd, F_GETFD) != -1) continue;
    output = output || fd == STDOUT_FILENO;
    if (open("/dev/null", O_RDWR) != fd) std::abort();  // the lowest free number is this one
  }
  return output;
}

constexpr Subcommand kSubcommands[] = {
    {"serve", clusterctl::daemon::serve},
    {"run-shim", run_shim},
    {"run-etcd", run_etcd},
    {"run-backup", run_backup},
};

}  // namespace

int main(int argc, char** argv, char** env) {
  const bool no_output = fill_closed_streams();
  const std::string_view name = argc > 1 ? argv[1] : "";
  // The ssh of `discover` starts this program to get a password.
  if (const char* socket = std::getenv(clusterctl::discover::kAskpassVariable); socket && argc == 2)
    return clusterctl::discover::askpass(socket, argv[1]);
  if (argc == 3 && name == "help" && std::string_view(argv[2]) == "serve")
    return std::fputs(clusterctl::daemon::kServeUsage, stdout) < 0 ? clusterctl::kExitOutput : 0;
  for (const Subcommand& subcommand : kSubcommands) {
    if (subcommand.name == name) return subcommand.run(argc, argv);
  }
  if (no_output) {
    std::fprintf(stderr, "error: standard output is closed; nothing was done\nhint: >/dev/null\n");
    return clusterctl::kExitOutput;
  }
  return clusterctl::cli::run(argc, argv, env, CLUSTERCTL_VERSION, clusterctl::daemon::this_build(),
                              clusterctl::daemon::check_records);
}
