// A controller of a group while it does not lead.
// Its TCP port is closed, its Unix socket points to the leader, and a thread copies the leader's
// logs, backups and sealing keys. The daemon's main thread starts and destroys it.
#pragma once

#include <memory>
#include <thread>

#include "api/auth.h"
#include "api/service.h"
#include "daemon/controllers_handler.h"
#include "http/engine.h"
#include "lead/copier.h"

namespace clusterctl::daemon {

class Standby {
 public:
  // `memory` has the routes of a leader that has stopped, or is null. It answers reads while there
  // is no majority.
  Standby(const DaemonSetup& setup, GroupContext group_context, const http::Router* memory);
  ~Standby();

  Status start();

 private:
  http::Response answer(http::Request& request) const;
  void keep_copying(const std::stop_token& stop);

  const DaemonSetup& setup_;
  lead::Group& group_;
  ControllersHandler controllers_handler_;
  http::Router router_;
  api::Auth auth_;
  api::Service service_;
  std::unique_ptr<api::Service> memory_;
  std::unique_ptr<http::Engine> engine_;
  std::jthread copying_;
};

}  // namespace clusterctl::daemon
