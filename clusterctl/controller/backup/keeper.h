// The keeper backs up the controller after each backup of the cluster's data, and copies both.
// At its start and once a day, it reads the newest files again, here and at the destination.
// It has its own thread, because a destination may be slow. Only the leader has one. All that it
// must remember is in the store, so the next daemon or leader goes on where it was stopped.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "backup/destination.h"
#include "controller/state/core.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

struct ControllerPaths {
  fs::path program, config, state_dir;  // `config` is empty if the daemon has none.
};

class BackupKeeper {
 public:
  BackupKeeper(Core& core, ControllerPaths paths) : core_(core), paths_(std::move(paths)) {}

  void start();
  void stop() { thread_ = {}; }

 private:
  bool awaits_backup_with_new_key(const State& state);
  bool is_due(const State& state) const;
  void work(const State& state, const std::stop_token& stop);

  Core& core_;
  const ControllerPaths paths_;

  // The destination is kept while its settings last, because it knows whether a call still hangs.
  std::unique_ptr<backup::Destination> destination_;
  fleet::BackupDestination opened_;
  std::string opened_secret_;

  int failures_ = 0;
  std::chrono::steady_clock::time_point next_round_;  // The first one begins at once.
  std::vector<std::string> tried_;                    // the cluster's backups of the last round
  std::string tried_key_;
  std::chrono::steady_clock::time_point next_reading_;
  bool reads_ = false;  // The next round reads the copies.
  std::string seen_key_;
  std::chrono::steady_clock::time_point key_seen_;
  std::jthread thread_;
};

}  // namespace clusterctl::controller
