#include "controller/backup/keeper.h"

#include <algorithm>

#include "base/pause.h"
#include "controller/backup/copies.h"
#include "controller/backup/copy_round.h"
#include "controller/backup/schedule.h"
#include "controller/backup/sealing.h"
#include "controller/backup/upkeep.h"
#include "fleet/backup/keys.h"
#include "fleet/backup/sets.h"
#include "plan/backup/good_backups.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::milliseconds kKeeperTick{500};
constexpr std::chrono::seconds kPatienceOfACopy{60};
constexpr int kLongestRetryMinutes = 30;
// A destination may lose its files or its mount between two backups.
constexpr std::chrono::hours kBetweenLooksAtCopies{1};
constexpr std::chrono::hours kBetweenReadings{24};
constexpr std::chrono::seconds kTimeToQueueABackup{3}, kLongestWaitForABackup{600};

// A backup of the controller should not hold that job as an unfinished one.
bool backup_job_still_runs(const State& state, const std::string& backup_id) {
  const auto job = state.jobs.find(fleet::backups_of(*state.fleet).all.at(backup_id).job);
  return job != state.jobs.end() && job->second->state == job::State::kRunning &&
         plan::kind_of(job->second->kind).only_saves;
}

}  // namespace

void BackupKeeper::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) {
    std::set<std::string> unprotected;
    for (;;) {
      if (const auto now = std::chrono::steady_clock::now(); now >= next_reading_) {
        next_reading_ = now + kBetweenReadings;
        reads_ = true;
        unprotected.clear();
        check_newest_backups(core_);
      }
      if (!pause_for(kKeeperTick, stop)) return;
      while (!stop.stop_requested() && protect_older_archive(core_, unprotected)) {
      }
      const auto state = core_.state();
      if (is_due(*state) && !awaits_backup_with_new_key(*state)) work(*state, stop);
    }
  });
}

// The schedule starts that backup. If it does not come, the controller gets the new key alone.
bool BackupKeeper::awaits_backup_with_new_key(const State& state) {
  if (plan::services_with_former_key(*state.fleet, core_.catalog()).empty()) {
    seen_key_.clear();
    return false;
  }
  const auto now = std::chrono::steady_clock::now();
  const std::string key = fleet::present_backup_key(*state.fleet);
  if (key != seen_key_) key_seen_ = now;
  seen_key_ = key;
  return now - key_seen_ <
         (backup_is_under_way(state) ? kLongestWaitForABackup : kTimeToQueueABackup);
}

bool BackupKeeper::is_due(const State& state) const {
  const fleet::BackupPolicy& policy = fleet::backups_of(*state.fleet).policy;
  if (!policy.controller || core_.store_trouble()) return false;
  const fleet::CopyProgress& copy = policy.copy;
  const std::vector<std::string> wanted = fleet::cluster_backups_for_set(*state.fleet);
  if (!wanted.empty() && backup_job_still_runs(state, wanted.front())) return false;
  if (copy.asked != copy.answered || std::chrono::steady_clock::now() >= next_round_) return true;
  if (failures_ > 0)
    return wanted != tried_ || fleet::present_backup_key(*state.fleet) != tried_key_;
  std::error_code ec;
  return fleet::needs_new_set(*state.fleet, core_.clock().now()) ||
         !fs::exists(controller_backup_path(core_, copy.newest.id), ec);
}

void BackupKeeper::work(const State& state, const std::stop_token& stop) {
  const fleet::BackupPolicy& policy = fleet::backups_of(*state.fleet).policy;
  const std::string secret = destination_secret(state);
  if (policy.to != opened_ || secret != opened_secret_) {
    backup::DestinationSettings settings = destination_settings(core_, policy.to, secret);
    settings.patience = kPatienceOfACopy;
    settings.stop = stop;
    auto opened = backup::open_destination(std::move(settings));
    destination_ = opened ? std::move(*opened) : nullptr;
    opened_ = policy.to;
    opened_secret_ = secret;
  }
  tried_ = fleet::cluster_backups_for_set(*state.fleet);
  tried_key_ = fleet::present_backup_key(*state.fleet);
  const bool done = copy_backups(core_, paths_, policy, destination_.get(), reads_, stop);
  failures_ = done ? 0 : failures_ + 1;
  if (fleet::backups_of(*core_.fleet()).policy.copy.read_back != policy.copy.read_back)
    reads_ = false;
  const std::chrono::seconds wait = std::chrono::minutes(std::min(failures_, kLongestRetryMinutes));
  next_round_ =
      std::chrono::steady_clock::now() +
      (failures_ == 0 ? kBetweenLooksAtCopies : std::min(wait, policy.every.value_or(wait)));
}

}  // namespace clusterctl::controller
