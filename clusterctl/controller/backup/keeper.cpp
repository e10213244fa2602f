#include "controller/backup/keeper.h"

#include <algorithm>

#include "base/pause.h"
#include "controller/backup/copies.h"
#include "controller/backup/copy_round.h"
#include "fleet/backup/sets.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::milliseconds kKeeperTick{500};
constexpr std::chrono::seconds kPatienceOfACopy{60};
constexpr int kLongestRetryMinutes = 30;
// A destination may lose its files or its mount between two backups.
constexpr std::chrono::hours kBetweenLooksAtCopies{1};

// A backup of the controller should not hold that job as an unfinished one.
bool backup_job_still_runs(const State& state, const std::string& backup_id) {
  const auto job = state.jobs.find(fleet::backups_of(*state.fleet).all.at(backup_id).job);
  return job != state.jobs.end() && job->second->state == job::State::kRunning &&
         plan::kind_of(job->second->kind).only_saves;
}

}  // namespace

void BackupKeeper::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) {
    while (pause_for(kKeeperTick, stop)) {
      if (const auto state = core_.state(); is_due(*state)) work(*state, stop);
    }
  });
}

bool BackupKeeper::is_due(const State& state) const {
  const fleet::BackupPolicy& policy = fleet::backups_of(*state.fleet).policy;
  if (!policy.controller || core_.store_trouble()) return false;
  const fleet::CopyProgress& copy = policy.copy;
  const std::vector<std::string> wanted = fleet::cluster_backups_for_set(*state.fleet);
  if (!wanted.empty() && backup_job_still_runs(state, wanted.front())) return false;
  if (copy.asked != copy.answered || std::chrono::steady_clock::now() >= next_round_) return true;
  if (failures_ > 0) return wanted != tried_;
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
  failures_ = copy_backups(core_, paths_, policy, destination_.get(), stop) ? 0 : failures_ + 1;
  const std::chrono::seconds wait = std::chrono::minutes(std::min(failures_, kLongestRetryMinutes));
  next_round_ =
      std::chrono::steady_clock::now() +
      (failures_ == 0 ? kBetweenLooksAtCopies : std::min(wait, policy.every.value_or(wait)));
}

}  // namespace clusterctl::controller
