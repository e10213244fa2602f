// The log of recent fleet events, which any number of readers can follow.
// Events are numbered in the commit that causes them. Any thread may call it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/annotations.h"
#include "base/clock.h"
#include "base/json.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

struct Event {
  uint64_t seq = 0;
  Time time{};
  std::string type;  // openapi.json, Event
  std::string node;  // name, or empty
  std::string job;
  std::string message;
  uint64_t incident = 0;  // the number that pairs health.raised with health.cleared, or 0
};
Json to_json(const Event& event);
void convert(JsonFields& f, Event& event);

// Replaces more than 100 like events about nodes by one without a node, which counts and names
// them. One commit would otherwise displace the whole log and overflow the queues of webhooks.
void fold_events(std::vector<Event>& events);

class EventLog {
 public:
  static constexpr size_t kKept = 10000;

  struct Page {
    std::vector<Event> events;
    // The range of events that the reader requested or has seen but the log lacks; 0 if none.
    uint64_t gap_from = 0, gap_to = 0;
    uint64_t last = 0;  // number of the newest event
  };
  // Returns at most `limit` events that come after the number `since`.
  Page since(uint64_t since, size_t limit) const EXCLUDES(mutex_);
  uint64_t last() const EXCLUDES(mutex_);

  // Appends events that already have their numbers, and drops the oldest beyond kKept.
  void append(const std::vector<Event>& events) EXCLUDES(mutex_);

  // `wake` is called after every append, in the appending thread, and must be quick. Returns a
  // handle for unsubscribe().
  uint64_t subscribe(std::function<void()> wake) EXCLUDES(mutex_);
  void unsubscribe(uint64_t handle) EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::deque<Event> events_ GUARDED_BY(mutex_);
  std::map<uint64_t, std::function<void()>> subscribers_ GUARDED_BY(mutex_);
  uint64_t next_handle_ GUARDED_BY(mutex_) = 1;
};

}  // namespace clusterctl::controller
