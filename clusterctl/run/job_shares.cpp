#include "run/job_shares.h"

#include <algorithm>
#include <utility>

#include "run/connections.h"

namespace clusterctl::run {
namespace {

constexpr std::chrono::milliseconds kWithdrawal{2000};
// `ufw limit` counts the connections of this time.
constexpr std::chrono::seconds kIdleLogins{30};
constexpr std::chrono::seconds kListingAge{1};

}  // namespace

JobShares::~JobShares() {
  for (auto& [job, share] : shares_) end(share);
  for (Share& share : idle_) end(share);
}

void JobShares::end(Share& share) {
  if (share.ahead) share.ahead->start.withdraw(kWithdrawal);
  share.hold.reset();
  end_unless_held(share.control_dir);
}

Result<JobShares::Share*> JobShares::share_of(const std::string& job) {
  if (const auto known = shares_.find(job); known != shares_.end()) return &known->second;
  Share share;
  if (idle_.empty()) {
    share.control_dir = new_control_dir();
    auto hold = hold_control_dir(share.control_dir);
    if (!hold) return fail(hold.error());
    share.hold = std::move(*hold);
  } else {
    share = std::move(idle_.back());
    idle_.pop_back();
  }
  return &shares_.emplace(job, std::move(share)).first->second;
}

Result<fs::path> JobShares::control_dir(const std::string& job, const Logins& logins) {
  fs::path dir;
  std::set<std::string> unfit;
  {
    const MutexLock lock(mutex_);
    const auto found = share_of(job);
    if (!found) return fail(found.error());
    Share& share = **found;
    dir = share.control_dir;
    for (const auto& [id, identity] : logins) {
      std::string& known = share.logins[id];
      if (share.inherited.erase(id) > 0 && (identity.empty() || identity != known))
        unfit.insert(id);
      known = identity;
    }
  }
  if (!unfit.empty()) end_connections(dir, unfit);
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

// Another job may be in the middle of a run. Its connections stay, but are not handed on.
void JobShares::log_out(const std::string& job, const std::set<std::string>& node_ids) {
  const MutexLock lock(mutex_);
  for (const Share& share : idle_) end_connections(share.control_dir, node_ids);
  for (auto& [holder, share] : shares_) {
    if (holder == job) {
      end_connections(share.control_dir, node_ids);
      continue;
    }
    for (const std::string& id : node_ids) share.outdated |= share.logins.contains(id);
  }
}

std::optional<JobShares::Share> JobShares::extract(const std::string& job) {
  const MutexLock lock(mutex_);
  auto entry = shares_.extract(job);
  if (entry.empty()) return std::nullopt;
  return std::move(entry.mapped());
}

void JobShares::release(const std::string& job) {
  std::optional<Share> ending;
  std::optional<RunAhead> ahead;
  {
    const MutexLock lock(mutex_);
    auto entry = shares_.extract(job);
    if (entry.empty()) return;
    Share& share = entry.mapped();
    share.inherited = connected_nodes(share.control_dir);
    if (share.outdated || share.inherited.empty()) {
      ending = std::move(share);
    } else {
      ahead = std::exchange(share.ahead, std::nullopt);
      std::erase_if(share.logins,
                    [&](const auto& one) { return !share.inherited.contains(one.first); });
      share.listed.reset();
      share.released = std::chrono::steady_clock::now();
      idle_.push_back(std::move(share));
    }
  }
  if (ahead) ahead->start.withdraw(kWithdrawal);
  if (ending) end(*ending);
}

void JobShares::discard(const std::string& job) {
  if (auto share = extract(job)) end(*share);
  end_idle(Steady::max());
}

void JobShares::end_idle(Steady now) {
  std::vector<Share> ending;
  {
    const MutexLock lock(mutex_);
    while (!idle_.empty() && idle_.front().released + kIdleLogins <= now) {
      ending.push_back(std::move(idle_.front()));
      idle_.erase(idle_.begin());
    }
  }
  for (Share& share : ending) end(share);
}

// The prober asks for each node, so the folder is not listed each time.
bool JobShares::offers(Share& share, const std::string& node_id,
                       const std::optional<std::string>& identity) {
  const auto known = share.logins.find(node_id);
  if (share.outdated || known == share.logins.end() ||
      (identity && (identity->empty() || *identity != known->second)))
    return false;
  const Steady now = std::chrono::steady_clock::now();
  if (!share.listed || now - *share.listed >= kListingAge) {
    share.connected = connected_nodes(share.control_dir);
    share.listed = now;
  }
  return share.connected.contains(node_id);
}

fs::path JobShares::find_login(const std::string& node_id,
                               const std::optional<std::string>& identity) {
  const MutexLock lock(mutex_);
  for (auto& [job, share] : shares_) {
    if (offers(share, node_id, identity)) return share.control_dir;
  }
  for (auto share = idle_.rbegin(); share != idle_.rend(); ++share) {
    if (offers(*share, node_id, identity)) return share->control_dir;
  }
  return {};
}

}  // namespace clusterctl::run
