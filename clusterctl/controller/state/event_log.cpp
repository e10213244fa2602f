#include "controller/state/event_log.h"

#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "base/name_lists.h"
#include "base/strings.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kMostAlike = 100, kMaxNamesBytes = 200;

}  // namespace

Json to_json(const Event& event) {
  return encode_view(event);
}

void convert(JsonFields& f, Event& e) {
  f.required("seq", e.seq);
  f.required("time", e.time);
  f.required("type", e.type);
  f.required("message", e.message);
  f.unless_empty("node", e.node);
  f.unless_empty("job", e.job);
  f.unless_empty("incident", e.incident);
}

void fold_events(std::vector<Event>& events) {
  const auto kind_of = [](const Event& e) {
    return std::pair(
        e.type, e.type == "node.condition" ? e.message.substr(0, e.message.find(':')) + ": " : "");
  };
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> names;
  for (const Event& e : events) {
    if (!e.node.empty()) names[kind_of(e)].push_back(e.node);
  }
  std::erase_if(names, [](const auto& entry) { return entry.second.size() <= kMostAlike; });
  std::vector<Event> kept;
  for (Event& e : events) {
    if (const auto many = names.find(kind_of(e)); !e.node.empty() && many != names.end()) {
      if (many->second.empty()) continue;  // The first of its kind stands for it.
      const std::string ranges = name_ranges_text(many->second, kMaxNamesBytes);
      e.message = std::format("{}{} nodes: {}", many->first.second, many->second.size(), ranges);
      e.node.clear();
      many->second.clear();
    }
    kept.push_back(std::move(e));
  }
  events = std::move(kept);
}

EventLog::Page EventLog::since(uint64_t since, size_t limit) const {
  MutexLock lock(mutex_);
  Page page;
  page.last = events_.empty() ? 0 : events_.back().seq;
  if (since > page.last) {  // the store is older than the reader: it comes from a backup
    page.gap_from = page.last + 1;
    page.gap_to = since;
    return page;
  }
  if (events_.empty()) return page;
  const uint64_t oldest = events_.front().seq;
  if (since + 1 < oldest) {
    page.gap_from = since + 1;
    page.gap_to = oldest - 1;
  }
  const auto first = std::lower_bound(events_.begin(), events_.end(), since + 1,
                                      [](const Event& e, uint64_t seq) { return e.seq < seq; });
  for (auto it = first; it != events_.end() && page.events.size() < limit; ++it)
    page.events.push_back(*it);
  return page;
}

uint64_t EventLog::last() const {
  MutexLock lock(mutex_);
  return events_.empty() ? 0 : events_.back().seq;
}

void EventLog::append(const std::vector<Event>& events) {
  std::vector<std::function<void()>> wake;
  {
    MutexLock lock(mutex_);
    events_.insert(events_.end(), events.begin(), events.end());
    while (events_.size() > kKept) events_.pop_front();
    for (const auto& [handle, function] : subscribers_) wake.push_back(function);
  }
  for (const auto& function : wake) function();
}

uint64_t EventLog::subscribe(std::function<void()> wake) {
  MutexLock lock(mutex_);
  subscribers_[next_handle_] = std::move(wake);
  return next_handle_++;
}

void EventLog::unsubscribe(uint64_t handle) {
  MutexLock lock(mutex_);
  subscribers_.erase(handle);
}

}  // namespace clusterctl::controller
