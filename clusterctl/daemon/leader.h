// The parts that only a leading controller has: controller, prober, notifier, keepers and API.
// They are built by start() and destroyed as a whole, on the daemon's main thread. A single
// controller leads for as long as it runs.
#pragma once

#include <memory>
#include <vector>

#include "api/meters.h"
#include "api/resources.h"
#include "controller/backup/keeper.h"
#include "controller/controller.h"
#include "controller/jobs/log_keeper.h"
#include "controller/state/settings.h"
#include "controller/views/notifications.h"
#include "daemon/controllers_handler.h"
#include "daemon/listeners.h"
#include "daemon/sealed_state.h"
#include "daemon/setup.h"
#include "monitor/prober_thread.h"
#include "notify/notify_thread.h"
#include "run/runs.h"
#include "store/store.h"

namespace clusterctl::daemon {

class Leader {
 public:
  Leader(DaemonSetup& setup, GroupContext group_context, std::unique_ptr<store::Store> store);
  ~Leader() { stop(); }

  // `takeover` says that another controller may have led since this one last did.
  Status start(bool takeover);
  // Closes the ports and ends all threads. Playbook runs continue.
  void stop();

  // Call these after start() has succeeded. The routes still answer reads after stop().
  controller::Controller& controller() { return *controller_; }
  const http::Router& router() const { return router_; }
  const ControllersHandler& controllers_handler() const { return *controllers_handler_; }
  // Tells the standbys where this leader listens.
  void report_to_group();

 private:
  std::vector<Problem> problems() const;
  fs::path pki_dir() const { return config_.state_dir / "pki"; }
  Status start_runs();
  Result<controller::Settings> controller_settings() const;
  Status start_controller();
  Status start_monitor();
  Status start_notifier(std::vector<notify::Receiver> receivers);
  void describe();
  void add_compat_routes();
  Status open_listeners();

  // The parts are declared in the order of their construction, and destroyed in reverse.
  DaemonSetup& setup_;
  const DaemonConfig& config_;
  const GroupContext group_context_;
  bool takeover_ = false;
  api::About about_;
  api::Meters meters_;
  std::unique_ptr<store::Store> store_;  // Its records are sealed. All parts use state_.
  std::unique_ptr<SealedState> state_;
  std::unique_ptr<run::Runs> runs_;
  std::unique_ptr<controller::Controller> controller_;
  std::unique_ptr<controller::LogKeeper> log_keeper_;
  std::unique_ptr<controller::BackupKeeper> backup_keeper_;
  std::unique_ptr<monitor::Dialer> dialer_;
  std::unique_ptr<monitor::Prober> prober_;
  std::unique_ptr<monitor::ProberThread> prober_thread_;
  std::unique_ptr<controller::Notifications> notifications_;
  std::unique_ptr<controller::AuditSource> audit_source_;
  std::unique_ptr<notify::Transport> transport_;
  std::unique_ptr<notify::Ledger> ledger_;
  std::unique_ptr<notify::Notifier> notifier_;
  std::unique_ptr<notify::NotifyThread> notify_thread_;
  uint64_t notify_events_ = 0;  // the notifier's event subscription
  std::unique_ptr<ControllersHandler> controllers_handler_;
  http::Router router_;
  std::unique_ptr<Listeners> listeners_;
};

}  // namespace clusterctl::daemon
