#include "run/job_shares.h"

#include <algorithm>
#include <utility>

#include "run/connections.h"

namespace clusterctl::run {
namespace {

constexpr std::chrono::milliseconds kWithdrawal{2000};

}  // namespace

JobShares::~JobShares() {
  for (auto& [job, share] : shares_) end(share);
}

void JobShares::end(Share& share) {
  if (share.ahead) share.ahead->start.withdraw(kWithdrawal);
  share.hold.reset();
  end_unless_held(share.control_dir);
}

Result<fs::path> JobShares::control_dir(const std::string& job) {
  const MutexLock lock(mutex_);
  if (const auto known = shares_.find(job); known != shares_.end())
    return known->second.control_dir;
  fs::path dir = new_control_dir();
  auto hold = hold_control_dir(dir);
  if (!hold) return fail(hold.error());
  shares_.emplace(job, Share{dir, std::move(*hold), std::nullopt});
  return dir;
}

void JobShares::keep(const std::string& job, RunAhead ahead) {
  const MutexLock lock(mutex_);
  shares_.at(job).ahead = std::move(ahead);
}

std::string JobShares::id_ahead(const std::string& job, const std::string& stage,
                                const std::string& playbook) {
  std::optional<RunAhead> unfit;
  {
    const MutexLock lock(mutex_);
    const auto share = shares_.find(job);
    if (share == shares_.end()) return "";
    std::optional<RunAhead>& ahead = share->second.ahead;
    if (ahead && ahead->stage == stage && ahead->playbook == playbook) return ahead->id;
    unfit = std::exchange(ahead, std::nullopt);
  }
  if (unfit) unfit->start.withdraw(kWithdrawal);
  return "";
}

bool JobShares::is_ahead(const std::string& id) const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(shares_, [&](const auto& entry) {
    return entry.second.ahead && entry.second.ahead->id == id;
  });
}

std::optional<HeldStart> JobShares::take(const std::string& id) {
  const MutexLock lock(mutex_);
  for (auto& [job, share] : shares_) {
    if (!share.ahead || share.ahead->id != id) continue;
    HeldStart out = std::move(share.ahead->start);
    share.ahead.reset();
    return out;
  }
  return std::nullopt;
}

void JobShares::release(const std::string& job) {
  Share share;
  {
    const MutexLock lock(mutex_);
    auto entry = shares_.extract(job);
    if (entry.empty()) return;
    share = std::move(entry.mapped());
  }
  end(share);
}

}  // namespace clusterctl::run
