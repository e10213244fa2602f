#include "serve.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <functional>
#include <random>
#include <string>

#include "ansible/hints.h"
#include "ansible/private_key.h"
#include "api/compat/compat.h"
#include "api/compat/listen_address.h"
#include "api/meters.h"
#include "api/resources.h"
#include "backup/places.h"
#include "base/log.h"
#include "base/service_manager.h"
#include "base/strings.h"
#include "base/this_host.h"
#include "cli/terminal.h"
#include "controller/controller.h"
#include "controller/health/health.h"
#include "controller/jobs/log_keeper.h"
#include "controller/nodes/presence.h"
#include "controller/state/core.h"
#include "controller/state/ssh_keys.h"
#include "controller/vars/own_files.h"
#include "controller/views/notifications.h"
#include "daemon_config.h"
#include "fleet/input_checks.h"
#include "fleet/placement.h"
#include "installation.h"
#include "listeners.h"
#include "monitor/prober_thread.h"
#include "notify/notify_thread.h"
#include "run/runs.h"
#include "serve_arguments.h"
#include "store/store.h"
#include "store/timed_store.h"

namespace clusterctl {
namespace {

// Returns a function that yields a new random number in [0, 1) on each call.
std::function<double()> make_random_source() {
  return [engine = std::mt19937(std::random_device{}())]() mutable {
    return std::uniform_real_distribution<double>()(engine);
  };
}

// Owns the parts of the daemon. They are declared in construction order and destroyed in reverse.
class Daemon {
 public:
  explicit Daemon(DaemonConfig config) : config_(std::move(config)), ids_(clock_) {}

  // Checks the configuration as far as possible without changing anything.
  Status check() {
    if (auto ok = open_catalog(); !ok) return ok;
    if (auto variables = read_variables(); !variables) return fail(variables.error());
    if (auto copies = playbook_copies(config_); !copies) return fail(copies.error());
    if (auto ok = Listeners::check(config_, clock_.now()); !ok) return ok;
    return check_programs(config_);
  }

  Status start() {
    if (auto ok = make_dirs(config_.state_dir, 0700); !ok) return ok;
    if (auto ok = check_state_dir(config_.state_dir); !ok) return ok;
    if (auto ok = open_store(); !ok) return ok;
    isolate_trial();
    if (auto ok = open_catalog(); !ok) return ok;
    if (auto ok = check_programs(config_); !ok) return ok;
    listeners_ = std::make_unique<Listeners>(config_, clock_);
    if (auto ok = listeners_->prepare(); !ok) return ok;
    if (auto ok = notify::read_secrets(config_.receivers); !ok) return ok;
    if (auto ok = start_controller(); !ok) return ok;
    const bool looks = controller_->core().settings().looks.off.empty();
    if (looks) notify::default_to_incidents(config_.receivers);
    const bool watches = looks || notify::wants_incidents(config_.receivers);
    if (auto ok = start_notifier(); !ok) return ok;
    if (auto ok = start_monitor(); !ok) return ok;
    // This comes late so that it does not delay resuming jobs, which does not need the version.
    auto version = ansible_version(config_);
    for (const auto& warning : ansible_warnings(config_, version)) log::warn("{}", warning);
    about_ = {CLUSTERCTL_VERSION, version.value_or("not found"), config_.playbooks.string(),
              listeners_->fingerprint(), [this] { return problems(); }};
    about_.packages = {offered_packages(config_), [this] { return listeners_->key_pin(); }};
    about_.url = [this] { return listeners_->url(); };
    about_.sessions = listeners_->sessions();
    controller_->health().set_own_problems(
        [this] { return api::own_problems(notifier_.get(), about_); });
    if (auto ok = open_listeners(); !ok) return ok;
    if (watches) controller_->health().start_watching();
    return {};
  }

  void stop() {
    if (listeners_) listeners_->stop();
    prober_thread_.reset();
    if (log_keeper_) log_keeper_->stop();
    if (controller_) controller_->stop();
    // The notifier stops last: no more events are appended, so nothing calls its wake function.
    if (notify_events_ != 0) controller_->core().events().unsubscribe(notify_events_);
    notify_events_ = 0;
    notify_thread_.reset();
  }

 private:
  // A trial copy has the configuration of the live controller, and may run beside it.
  void isolate_trial() {
    trial_ = ::access(backup::trial_marker(config_.state_dir).c_str(), F_OK) == 0;
    if (!trial_) return;
    config_.unix_socket = backup::trial_socket(config_.state_dir);
    config_.unix_group.clear();
    config_.tcp_host.clear();
    config_.compat_host.clear();
    config_.monitor_enabled = config_.looks_enabled = false;
    config_.receivers.clear();
  }

  std::vector<Problem> problems() const {
    auto out = listeners_->problems();
    if (trial_) {
      out.push_back({"trial", "this is a trial copy: it shows the cluster at the time of a backup",
                     "ask the live controller for the present state", ""});
    }
    return out;
  }

  Status open_store() {
    auto store = store::open_sqlite_store(config_.state_dir / "clusterctl.db");
    if (!store) return fail(store.error());
    auto timed = std::make_unique<store::TimedStore>(std::move(*store));
    meters_.store = [&timed = *timed] {
      const auto numbers = timed.numbers();
      return api::StoreNumbers{numbers.commits, numbers.failed};
    };
    store_ = std::move(timed);
    return {};
  }

  Status open_catalog() {
    if (config_.playbooks.empty()) config_.playbooks = default_playbooks();
    auto catalog = catalog::Catalog::read(config_.playbooks / "catalog.yml");
    if (!catalog) {
      Error error = catalog.error();
      if (error.code == Code::kNotFound)
        error.hint = "set ansible.playbooks to the folder with catalog.yml and site.yml";
      return fail(std::move(error));
    }
    catalog_ = std::make_unique<catalog::Catalog>(std::move(*catalog));
    if (config_.ansible_config.empty())
      config_.ansible_config = config_.playbooks.parent_path() / "ansible.cfg";
    return {};
  }

  fs::path pki_dir() const { return config_.state_dir / "pki"; }

  Result<controller::RoleVariables> read_variables() const {
    auto out = controller::read_role_variables(config_.playbooks.parent_path() / "roles");
    // Some variables belong to no role, such as those that the placement rules read.
    if (out) {
      for (std::string& name : fleet::rule_variables()) out->known.insert(std::move(name));
      for (const auto& [variable, words] : catalog_->choices())
        controller::add_choices(out->types, variable, words);
      // The packages of any service can be replaced (plugins/filter/clusterctl.py).
      std::vector<std::string> host_files;
      for (const catalog::Service& s : catalog_->services()) {
        out->known.insert(s.name + "_packages");
        host_files.insert(host_files.end(), s.host_files.begin(), s.host_files.end());
      }
      out->known.insert("ansible_python_interpreter");
      controller::add_backup_variables(*out);
      controller::guard_own_files(secret_paths(config_), out->types, std::move(host_files));
    }
    return out;
  }

  // Prefers hints.yml beside the playbooks, which the operator may extend, to the built-in hints.
  Result<ansible::Hints> read_hints() const {
    const fs::path file = config_.playbooks / "hints.yml";
    std::error_code ec;
    return fs::exists(file, ec) ? ansible::Hints::read(file) : ansible::Hints::built_in();
  }

  Status start_runs() {
    run::Settings settings;
    settings.runs_dir = config_.state_dir / "runs";
    settings.lease_file = config_.state_dir / "lease";
    settings.playbooks = config_.playbooks;
    settings.ansible_config = config_.ansible_config;
    settings.ansible_playbook = config_.ansible_playbook;
    settings.self = self_path();
    settings.extra_env = config_.ansible_env;
    if (auto ok = make_dirs(settings.runs_dir, 0700); !ok) return ok;
    auto copies = playbook_copies(config_);
    if (!copies) return fail(copies.error());
    settings.copies = std::move(*copies);
    // A full disk must not keep the daemon from starting: each new job tries again.
    if (auto ok = settings.copies ? settings.copies->refresh() : Status(); !ok)
      log::warn("the playbooks cannot be copied: {}", ok.error().line());
    runs_ = run::make_runs(std::move(settings));
    return {};
  }

  Result<controller::Settings> controller_settings() const {
    controller::Settings out;
    out.cluster_name = config_.cluster_name;
    out.trial = trial_;
    out.version = CLUSTERCTL_VERSION;
    out.backups_dir = backups_dir(config_);
    out.looks = look_settings(config_);
    if (config_.looks_enabled && !out.looks.off.empty()) log::warn("{}", out.looks.off);
    out.restored = ::access(backup::restored_marker(config_.state_dir).c_str(), F_OK) == 0;
    auto policy = initial_accept_policy(config_.state_dir);
    if (!policy) return fail(policy.error());
    out.accept_policy = std::move(*policy);
    out.max_parallel_runs = config_.max_parallel_runs;
    out.keep_jobs = static_cast<size_t>(config_.keep_jobs);
    out.own_host.machine_id = this_machine_id();
    for (const std::string& name : this_host_names())
      out.own_host.addresses.insert(canonical_addr(name));
    out.ca_fingerprint = listeners_->fingerprint();
    if (!config_.ssh_private_key.empty()) {
      if (auto key = ansible::public_key_of(config_.ssh_private_key)) {
        out.ssh_public_key = std::move(*key);
        out.ssh_key_is_own =
            controller::is_controllers_own_key(config_.ssh_private_key, config_.file);
      } else {
        log::warn("machines cannot join: {}", key.error().line());
      }
    }
    auto hints = read_hints();
    if (!hints) return fail(hints.error());
    out.run_defaults = {config_.ssh_user, config_.ssh_private_key, pki_dir().string(),
                        std::make_shared<const ansible::Hints>(std::move(*hints)),
                        ansible_looks_for_python(config_)};
    return out;
  }

  Status start_controller() {
    if (auto ok = start_runs(); !ok) return ok;
    if (auto ok = make_dirs(pki_dir(), 0700); !ok) return ok;
    (void)make_dirs(backups_dir(config_), 0700);  // A backup reports it if this fails.
    auto variables = read_variables();
    if (!variables) return fail(variables.error());
    auto settings = controller_settings();
    if (!settings) return fail(settings.error());
    controller_ = std::make_unique<controller::Controller>(controller::Deps{
        *store_, *runs_, *catalog_, clock_, ids_, std::move(*variables), std::move(*settings)});
    if (auto ok = controller_->start(); !ok) return ok;
    if (trial_) return {};
    ::unlink(backup::restored_marker(config_.state_dir).c_str());
    ::unlink(new_cluster_file(config_.state_dir).c_str());  // there is a cluster now
    log_keeper_ = std::make_unique<controller::LogKeeper>(
        controller_->core(),
        controller::LogLimits{static_cast<size_t>(config_.log_keep_jobs), config_.log_keep_days,
                              static_cast<uint64_t>(config_.log_max_bytes)});
    log_keeper_->start();
    return {};
  }

  Status start_monitor() {
    if (!config_.monitor_enabled) return {};
    monitor::Options options;
    options.interval = std::chrono::seconds(config_.monitor_interval);
    options.timeout = std::chrono::seconds(config_.monitor_timeout);
    options.misses = config_.monitor_misses;
    options.parallel = static_cast<size_t>(config_.monitor_parallel);
    options.chance = make_random_source();
    auto dialer = monitor::make_socket_dialer();
    if (!dialer) return fail(dialer.error());
    dialer_ = std::move(*dialer);
    prober_ = std::make_unique<monitor::Prober>(std::move(options), controller_->presence(),
                                                *dialer_, clock_);
    prober_thread_ = std::make_unique<monitor::ProberThread>(*prober_, *dialer_);
    return {};
  }

  Status start_notifier() {
    if (config_.receivers.empty()) return {};
    notify::Options options;
    options.chance = make_random_source();
    notify::TransportOptions transport;
    transport.user_agent = std::string("clusterctl/") + CLUSTERCTL_VERSION;
    notifications_ =
        std::make_unique<controller::Notifications>(controller_->core(), controller_->health());
    transport_ = notify::make_curl_transport(std::move(transport));
    ledger_ = std::make_unique<notify::FileLedger>(config_.state_dir / "notifications.json");
    notifier_ = std::make_unique<notify::Notifier>(std::move(options), std::move(config_.receivers),
                                                   *notifications_, *transport_, *ledger_, clock_);
    if (auto ok = notifier_->start(); !ok) return ok;
    notify_thread_ = std::make_unique<notify::NotifyThread>(*notifier_, *transport_);
    notify_events_ = controller_->core().events().subscribe([this] { notify_thread_->wake(); });
    return {};
  }

  void add_compat_routes() {
    std::string address = config_.unix_socket.string();
    if (!config_.tcp_host.empty())
      address = fmt::format("{}:{}", config_.tcp_host, config_.tcp_port);
    if (!config_.compat_host.empty())
      address =
          fmt::format("{}:{}", api::compat::url_host(config_.compat_host), config_.compat_port);
    api::compat::add_routes(
        router_, *controller_,
        {config_.ssh_user, address, config_.playbooks, config_.ssh_private_key});
  }

  Status open_listeners() {
    api::add_routes(router_, *controller_, about_, notifier_.get(), &meters_);
    if (config_.compat) add_compat_routes();
    if (auto ok = router_.setup_status(); !ok) return ok;
    return listeners_->open(router_, *controller_, meters_);
  }

  DaemonConfig config_;
  bool trial_ = false;
  SystemClock clock_;
  RandomIds ids_;
  api::About about_;
  api::Meters meters_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<catalog::Catalog> catalog_;
  std::unique_ptr<run::Runs> runs_;
  std::unique_ptr<controller::Controller> controller_;
  std::unique_ptr<controller::LogKeeper> log_keeper_;
  std::unique_ptr<monitor::Dialer> dialer_;
  std::unique_ptr<monitor::Prober> prober_;
  std::unique_ptr<monitor::ProberThread> prober_thread_;
  std::unique_ptr<controller::Notifications> notifications_;
  std::unique_ptr<notify::Transport> transport_;
  std::unique_ptr<notify::Ledger> ledger_;
  std::unique_ptr<notify::Notifier> notifier_;
  std::unique_ptr<notify::NotifyThread> notify_thread_;
  uint64_t notify_events_ = 0;  // the notifier's event subscription
  http::Router router_;
  std::unique_ptr<Listeners> listeners_;
};

// With a `file`, an error about one of its settings gets the line.
int print_error(const Error& error, const fs::path& file = {}) {
  const std::string message = with_place_of_setting(file, error.message, error.hint);
  const std::string hint = error.hint.empty() ? "" : "hint: " + one_line(error.hint) + "\n";
  cli::make_system_terminal()->err("error: " + one_line(message) + "\n" + hint);
  return exit_code(error.code);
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
    if (auto right = Daemon(*config).check(); !right)
      return print_error(right.error(), config->file);
    for (const auto& warning : ansible_warnings(*config, ansible_version(*config))) {
      std::fprintf(stderr, "warning: %s\n", warning.c_str());
    }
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

  Daemon daemon(std::move(*config));
  if (auto started = daemon.start(); !started) {
    daemon.stop();
    return print_error(started.error(), arguments->config);
  }
  notify_service_manager("READY=1");
  int signal = 0;
  ::sigwait(&signals, &signal);
  notify_service_manager("STOPPING=1");
  log::info("stopping on signal {}; playbook runs continue", signal);
  daemon.stop();
  return kExitOk;
}

}  // namespace clusterctl
