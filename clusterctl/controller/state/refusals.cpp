#include "controller/state/refusals.h"

#include <algorithm>
#include <format>

#include "base/time.h"

namespace clusterctl::controller {

void Refusals::count(AuditEntry entry, Time now) {
  const MutexLock lock(mutex_);
  const bool is_known = !entry.who.empty();
  Side& side = is_known ? known_ : strangers_;
  if (!is_known) entry.who = "nobody";
  std::string key =
      std::format("{} {} {} {}", entry.who, entry.trace.token, entry.trace.login, entry.trace.from);
  // A harmless attempt of a colleague must not hide a serious one that follows it.
  if (is_known) key += std::format(" {} {} {}", entry.act, entry.trace.route, entry.nodes);
  if (side.tallies.size() >= kAddresses && !side.tallies.contains(key)) {
    key.clear();
    entry.trace.from = "other addresses";
  }
  const auto [it, is_new] = side.tallies.try_emplace(key);
  Tally& tally = it->second;
  if (is_new) tally.due = now;
  if (!is_new && tally.first.count > 0) {
    ++tally.first.count;
    return;
  }
  tally.first = std::move(entry);
  tally.first.outcome = "refused";
  tally.since = now;
}

void Refusals::take_from(Side& side, Time now, bool all, std::vector<AuditEntry>& out) {
  // A clock that was set back must not hold the entries up.
  side.full_at = std::clamp<Time>(side.full_at, now, now + kInterval * kBurst);
  const auto is_due = [&](const Tally& tally) {
    return all || tally.due <= now || tally.due > now + std::chrono::minutes(1);
  };
  std::erase_if(side.tallies,
                [&](const auto& one) { return one.second.first.count == 0 && is_due(one.second); });
  std::vector<Tally*> due;
  for (auto& [key, tally] : side.tallies) {
    if (is_due(tally)) due.push_back(&tally);
  }
  std::ranges::stable_sort(due, {}, &Tally::since);
  for (Tally* tally : due) {
    if (!all && side.full_at + kInterval > now + kInterval * kBurst) return;
    side.full_at += kInterval;
    AuditEntry& entry = out.emplace_back(tally->first);
    if (entry.count > 1) {
      entry.what = std::format("{} attempts since {}; the first: {}", entry.count,
                               format_time(tally->since), entry.what);
    }
    tally->first.count = 0;
    tally->due = now + std::chrono::minutes(1);
  }
}

std::vector<AuditEntry> Refusals::take_due(Time now, bool all) {
  const MutexLock lock(mutex_);
  std::vector<AuditEntry> out;
  take_from(known_, now, all, out);
  take_from(strangers_, now, all, out);
  return out;
}

}  // namespace clusterctl::controller
