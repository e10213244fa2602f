#include "daemon/serve.h"

#include <signal.h>
#include <sys/stat.h>

#include <cstdio>
#include <stop_token>
#include <string>
#include <thread>

#include "base/log.h"
#include "base/service_manager.h"
#include "base/strings.h"
#include "cli/terminal.h"
#include "daemon/daemon.h"
#include "daemon/installation.h"
#include "daemon/serve_arguments.h"
#include "daemon/site_check.h"
#include "plan/stage_types.h"

namespace clusterctl::daemon {
namespace {

// With a `file`, an error about one of its settings gets the line.
int print_error(const Error& error, const fs::path& file = {}) {
  const std::string message = with_place_of_setting(file, error.message, error.hint);
  const std::string hint = error.hint.empty() ? "" : "hint: " + one_line(error.hint) + "\n";
  cli::make_system_terminal()->err("error: " + one_line(message) + "\n" + hint);
  return exit_code(error.code);
}

void print_config_warnings(const DaemonConfig& config) {
  std::vector<std::string> warnings = ansible_warnings(config, ansible_version(config));
  const SiteCheck check = make_site_check(config);
  for (const char* stage : {plan::stage_name::kBeforeLeave, plan::stage_name::kAfterReturn}) {
    if (const auto problem = check(stage)) warnings.push_back(problem->message);
  }
  for (const std::string& warning : warnings)
    std::fprintf(stderr, "warning: %s\n", warning.c_str());
}

}  // namespace

int serve(int argc, char** argv) {
  auto arguments = read_serve_arguments(argc, argv);
  if (!arguments) return print_error(arguments.error());
  if (arguments->help) {
    std::fputs(kServeUsage, stdout);
    return kExitOk;
  }
  auto config = read_daemon_config(arguments->config, arguments->config_given);
  if (!config) return print_error(config.error());
  if (!arguments->state_dir.empty()) {
    std::error_code ec;
    config->state_dir = fs::absolute(arguments->state_dir, ec);
  }
  if (arguments->check) {
    if (auto right = DaemonSetup(*config).check(); !right)
      return print_error(right.error(), config->file);
    print_config_warnings(*config);
    std::printf("%s is valid\n", arguments->config.c_str());
    return kExitOk;
  }
  const auto level = config->log_level;
  log::set_level(level == "debug"   ? log::Level::kDebug
                 : level == "warn"  ? log::Level::kWarn
                 : level == "error" ? log::Level::kError
                                    : log::Level::kInfo);

  // Block the signals before any thread starts, so that only sigwait receives them.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGHUP, SIG_IGN);
  ::umask(027);

  std::stop_source stop;
  std::thread signal_thread([&] {
    int signal = 0;
    ::sigwait(&signals, &signal);
    if (stop.request_stop()) log::info("stopping on signal {}; playbook runs continue", signal);
  });
  Daemon daemon(std::move(*config));
  Status alive = daemon.start(stop.get_token());
  if (alive) {
    notify_service_manager("READY=1");
    alive = daemon.run(stop.get_token());
    notify_service_manager("STOPPING=1");
  }
  if (stop.request_stop()) ::pthread_kill(signal_thread.native_handle(), SIGINT);
  signal_thread.join();
  daemon.stop();
  return alive ? kExitOk : print_error(alive.error(), arguments->config);
}

}  // namespace clusterctl::daemon
