#include "look/schedule.h"

#include <algorithm>
#include <array>
#include <utility>

namespace clusterctl::look {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr size_t kMaxLogins = 16;        // at a time, apart from those of watched nodes
constexpr size_t kMaxOpenSessions = 40;  // Beyond these, no troubled node keeps its session.
constexpr milliseconds kHurriedGap{100}, kFirstLookGap{200};
constexpr seconds kSecondLook{5}, kRefreshGap{1};
// `ufw limit` allows five connections in 30 s, of which the presence probe takes two.
constexpr std::array kAfterNoConnection{seconds(5), seconds(20)};
// fail2ban bans after five failures in ten minutes.
constexpr std::array kAfterRefusal{seconds(20), seconds(60), seconds(300)};

template <typename Delays>
seconds delay_after(const Delays& delays, int failures) {
  return delays[std::min(static_cast<size_t>(failures), delays.size()) - 1];
}

}  // namespace

std::vector<std::string> Schedule::set_targets(std::vector<Target> targets, Steady now) {
  std::vector<std::string> closing;
  std::map<std::string, Entry> before = std::exchange(entries_, {});
  for (Target& target : targets) {
    auto known = before.extract(target.id);
    if (known) {
      update(entries_.insert(std::move(known)).position->second, std::move(target), now, closing);
    } else {
      Entry& entry = entries_[target.id];
      entry.target = std::move(target);
      entry.due = now;
    }
  }
  for (const auto& [id, entry] : before) closing.push_back(id);
  return closing;
}

void Schedule::update(Entry& entry, Target target, Steady now, std::vector<std::string>& closing) {
  const Target old = std::exchange(entry.target, std::move(target));
  const Target& next = entry.target;
  const bool other_login = old.login != next.login;
  if (other_login && entry.busy) entry.outdated = true;
  if (entry.open && !entry.busy && (other_login || next.paused)) {
    entry.open = false;
    closing.push_back(next.id);
  }
  const bool job_ended = old.paused && !next.paused;
  const bool wanted = next.watched || next.troubled || entry.failures > 0;
  if (other_login || (old.away && !next.away) || (job_ended && wanted)) {
    entry.failures = 0;
    entry.refused = false;
    entry.due = now;
  } else if ((next.troubled && !old.troubled) || (next.watched && !old.watched)) {
    if (!entry.due && !entry.busy) entry.due = now;
  }
}

std::vector<std::string> Schedule::take_due(Steady now) {
  std::vector<std::string> out;
  const auto start = [&](Entry& entry) {
    entry.busy = true;
    entry.due.reset();
    entry.tried = now;
    out.push_back(entry.target.id);
  };
  size_t logins = 0;
  Entry* next = nullptr;  // A node that was looked at before is in a hurry, and goes first.
  for (auto& [id, entry] : entries_) {
    if (entry.busy && !entry.open && !entry.target.watched) ++logins;
    if (entry.busy || entry.target.paused || !entry.due || *entry.due > now) continue;
    if (entry.open || entry.target.watched) {
      start(entry);
    } else if (!next || std::pair(!entry.tried, entry.due) < std::pair(!next->tried, next->due)) {
      next = &entry;
    }
  }
  if (logins >= kMaxLogins) return out;
  if (next && now >= next_login_) {
    next_login_ = now + (next->tried ? kHurriedGap : kFirstLookGap);
    start(*next);
  }
  if (Entry* turn = next_in_round(now)) start(*turn);
  return out;
}

// The turns are spread evenly over the round. The node whose last look is the oldest is next.
Schedule::Entry* Schedule::next_in_round(Steady now) {
  if (now < next_turn_) return nullptr;
  Entry* oldest = nullptr;
  int64_t waiting = 0;
  for (auto& [id, entry] : entries_) {
    if (entry.due || entry.open) continue;
    ++waiting;
    if (!entry.busy && !entry.target.paused && (!oldest || entry.tried < oldest->tried))
      oldest = &entry;
  }
  if (!oldest) return nullptr;
  const milliseconds gap = milliseconds(round()) / waiting;
  if (oldest->tried && now - *oldest->tried < gap) return nullptr;
  next_turn_ = std::max(next_turn_, now - gap / 2) + gap;  // A late turn does not delay the next.
  return oldest;
}

bool Schedule::finish(const std::string& id, Outcome outcome, Steady now) {
  const auto it = entries_.find(id);
  if (it == entries_.end()) return false;
  Entry& entry = it->second;
  const Target& target = entry.target;
  entry.busy = entry.open = false;
  const bool again = std::exchange(entry.again, false);
  if (std::exchange(entry.outdated, false)) return false;
  if (outcome == Outcome::kCutOff) {
    entry.due = now;
    return false;
  }
  entry.refused = outcome == Outcome::kRefused;
  if (entry.refused || outcome == Outcome::kNoConnection) {
    ++entry.failures;
    entry.due.reset();
    if (entry.refused) {
      entry.due = now + delay_after(kAfterRefusal, entry.failures);
    } else if (!target.away && (target.watched || entry.failures <= 2)) {
      entry.due = now + delay_after(kAfterNoConnection, entry.failures);
    }
    return false;
  }
  entry.failures = 0;
  const auto open = std::ranges::count_if(entries_, [](const auto& e) { return e.second.open; });
  if (outcome == Outcome::kDoubted) {
    entry.due = now + std::min(kSecondLook, pace_.manager_interval);
  } else if (target.watched || (target.troubled && static_cast<size_t>(open) < kMaxOpenSessions)) {
    entry.due = again ? now : now + pace_.manager_interval;
  } else {
    return false;
  }
  return entry.open = true;
}

void Schedule::hurry(const std::string& id, Steady now) {
  const auto it = entries_.find(id);
  if (it == entries_.end() || it->second.refused || it->second.busy || it->second.open) return;
  // Several managers report the same change.
  const Steady earliest = std::max(now, it->second.tried.value_or(Steady{}) + kSecondLook);
  it->second.due = std::min(it->second.due.value_or(earliest), earliest);
}

void Schedule::refresh(const std::string& id, Steady now) {
  const auto it = entries_.find(id);
  if (it == entries_.end() || !it->second.open) return;
  Entry& entry = it->second;
  entry.again = entry.busy;
  const Steady earliest = std::max(now, entry.tried.value_or(Steady{}) + kRefreshGap);
  if (!entry.busy) entry.due = std::min(entry.due.value_or(earliest), earliest);
}

void Schedule::refresh_watched(Steady now) {
  for (const auto& [id, entry] : entries_) {
    if (entry.target.watched) refresh(id, now);
  }
}

seconds Schedule::round() const {
  const auto nodes =
      std::ranges::count_if(entries_, [](const auto& e) { return !e.second.target.watched; });
  return std::max(pace_.node_interval, seconds(nodes * 60 / pace_.per_minute));
}

bool Schedule::catching_up() const {
  return std::ranges::any_of(
      entries_, [](const auto& e) { return !e.second.tried && !e.second.target.paused; });
}

}  // namespace clusterctl::look
