// The configuration, catalog, clock and ids, which the daemon has in every role.
// The main thread opens it. Afterwards it does not change, and any thread may read it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "catalog/catalog.h"
#include "controller/vars/secrets.h"
#include "daemon/config.h"

namespace clusterctl::daemon {

struct DaemonSetup {
  explicit DaemonSetup(DaemonConfig given) : config(std::move(given)) {}

  // Checks the configuration as far as possible without changing anything.
  Status check();
  // Reads the catalog and the receivers' secrets, and checks the programs.
  Status open();
  Result<controller::RoleVariables> read_variables() const;
  // Asks Ansible once, which takes seconds on a busy machine. Only the main thread may call it.
  const Result<std::string>& version_of_ansible();

  DaemonConfig config;
  bool trial = false;  // The state is a trial copy of a backup.
  SystemClock clock;
  RandomIds ids{clock};
  std::unique_ptr<catalog::Catalog> catalog;

 private:
  void isolate_trial();
  Status open_catalog();

  std::optional<Result<std::string>> ansible_version_;
};

}  // namespace clusterctl::daemon
