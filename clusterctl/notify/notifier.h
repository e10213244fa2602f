// The notifier, which delivers fleet events to its receivers in order and with retries.
// Its durable queue is the fleet's log of numbered events plus one cursor per receiver. A job
// therefore never waits for a receiver, and a restarted daemon resumes where it stopped. An event
// is sent only when the previous one is settled. If an answer is lost, the delivery is repeated
// with the same id, unless it is a mail that the server has got in full.
//
// The audit is a second log with cursors of its own. A receiver gets all of its records, also those
// from before it was configured, and none is ever dropped for waiting too long.
//
// It is passive: one thread calls start() and turn() (in the daemon, see notify_thread.h). The
// const functions may be called from any thread.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/annotations.h"
#include "base/clock.h"
#include "notify/ledger.h"
#include "notify/posts.h"
#include "notify/receiver.h"
#include "notify/transport.h"

namespace clusterctl::notify {

struct Event {
  uint64_t seq = 0;
  Time time{};
  std::string type;
  bool in_incident = false;  // The events of the cluster's health tell the same.
  bool trouble = false;      // Something has gone wrong, or an incident is over.
  bool routine = false;      // People need not hear of it, or another event tells them.
};

// The log of fleet events. Any thread.
class Source {
 public:
  struct Page {
    std::vector<Event> events;
    uint64_t lost_to = 0;  // requested events up to this number have expired; 0 if none have
    uint64_t last = 0;     // the number of the newest event
  };
  virtual ~Source() = default;
  virtual Page since(uint64_t seq, size_t limit) const = 0;
  // Returns the JSON object to send, or nullopt if the event has expired.
  virtual std::optional<Json> describe(uint64_t seq) const = 0;
  // Returns an id that keeps the delivery ids of different fleets apart.
  virtual std::string fleet_id() const = 0;
};

using Steady = std::chrono::steady_clock::time_point;

struct Options {
  size_t queue = 1000;  // the limit of waiting events per receiver; the oldest is dropped
  int max_attempts = 100;
  std::chrono::hours max_age{24};
  std::chrono::milliseconds first_delay{1'000};  // doubles with every failure
  std::chrono::milliseconds max_delay{300'000};
  std::chrono::milliseconds late_delay{300'000};  // for Retry::kLate
  std::function<Steady()> now = [] { return std::chrono::steady_clock::now(); };
  // Returns a random number from 0 to 1. It shortens a delay by up to half, so that daemons do not
  // all retry at once.
  std::function<double()> chance = [] { return 0.0; };
  const Source* audit = nullptr;  // null: no receiver gets the audit
};

class Notifier {
 public:
  Notifier(Options options, std::vector<Receiver> receivers, const Source& source,
           Transport& transport, Ledger& ledger, const Clock& clock);

  // Loads the cursors. A new receiver gets only future events.
  Status start();
  // Processes finished posts, reads new events and sends those that are due. Returns how long the
  // caller may wait if nothing happens.
  std::chrono::milliseconds turn(const std::vector<Outcome>& outcomes) EXCLUDES(mutex_);

  // Returns {"receivers": [...]} (openapi.json), without secrets or URL paths.
  Json view() const EXCLUDES(mutex_);
  const std::vector<Receiver>& receivers() const { return receivers_; }
  // Returns one Problem for each receiver whose last delivery failed.
  std::vector<Problem> problems() const EXCLUDES(mutex_);
  // The daemon sets this when it begins to stop, so that no test message keeps it waiting.
  void set_stopping() { stopping_ = true; }
  bool is_stopping() const { return stopping_; }

 private:
  struct Lane {
    Receiver to;
    bool is_audit = false;
    uint64_t read = 0;     // the last event read from the source
    uint64_t settled = 0;  // the cursor
    std::deque<Event> waiting;
    std::optional<uint64_t> ticket;  // the post in flight, which carries waiting.front()
    std::string body;                // the cached body of waiting.front()
    int attempts = 0;                // attempts to send waiting.front()
    bool handed_over = false;        // The mail in flight must not be repeated after a restart.
    Steady due{};
    uint64_t delivered = 0, failures = 0, dropped = 0;
    std::optional<Time> last_delivered, last_failed;
    std::string last_error;  // empty: the last post succeeded
    bool drop_logged = false;
    bool unsaved = false;  // something was settled since the last save
  };

  const Source& source_of(const Lane& lane) const {
    return lane.is_audit ? *options_.audit : source_;
  }
  void read_events(Lane& lane) REQUIRES(mutex_);
  void take(Lane& lane, const Outcome& outcome) REQUIRES(mutex_);
  void settle(Lane& lane) REQUIRES(mutex_);
  void drop(Lane& lane, uint64_t count, std::string_view why) REQUIRES(mutex_);
  void drop_expired(Lane& lane) REQUIRES(mutex_);
  // Starts a post for the first waiting event, or drops the event if it has expired.
  void send(Lane& lane) REQUIRES(mutex_);
  Json view_of(const Lane& lane) const REQUIRES(mutex_);
  void save() REQUIRES(mutex_);

  const Options options_;
  const std::vector<Receiver> receivers_;
  const Source& source_;
  Transport& transport_;
  Ledger& ledger_;
  const Clock& clock_;
  std::atomic<bool> stopping_ = false;
  mutable Mutex mutex_;
  std::vector<Lane> lanes_ GUARDED_BY(mutex_);
  Cursors saved_ GUARDED_BY(mutex_);
  uint64_t last_ticket_ GUARDED_BY(mutex_) = 0;
  bool save_failed_ GUARDED_BY(mutex_) = false;
};

}  // namespace clusterctl::notify
