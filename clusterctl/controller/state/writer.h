// The only writer of the store: it commits a Change, then publishes the new State and its events.
// It needs the controller's lock, except for state() and trouble(), which any thread may call.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/annotations.h"
#include "base/clock.h"
#include "controller/state/audit_log.h"
#include "controller/state/change.h"
#include "controller/state/event_log.h"
#include "controller/state/journal.h"
#include "store/store.h"

namespace clusterctl::controller {

class Writer {
 public:
  // `own_host` is copied into every snapshot and is not stored.
  Writer(store::Store& store, const Clock& clock, EventLog& events, fleet::OwnHost own_host = {})
      : journal_(store),
        audit_(store),
        clock_(clock),
        events_(events),
        own_host_(std::move(own_host)) {}

  // Rolls an unfinished large change forward, then reads everything. Damage is an Error.
  Status load();
  Status commit(Change change);
  std::shared_ptr<const State> state() const EXCLUDES(mutex_);
  // Reads records that are not kept in memory, such as the values that revisions replaced.
  Result<std::vector<store::Record>> load(std::string_view prefix) { return journal_.load(prefix); }

  const KeyTable& keys() const { return keys_; }
  const AuditLog& audit() const { return audit_; }

  // See Journal.
  std::optional<Error> trouble() const { return journal_.trouble(); }
  void probe() { journal_.probe(); }

 private:
  // These add the records that get their numbers during the commit.
  void put_history(Change& change, Batch& batch) const;
  void put_revision(Change& change, Batch& batch) const;
  void put_events(Change& change, Batch& batch) const;
  void publish(State state) EXCLUDES(mutex_);

  Journal journal_;
  AuditLog audit_;
  const Clock& clock_;
  EventLog& events_;
  const fleet::OwnHost own_host_;
  uint64_t last_seq_ = 0, oldest_seq_ = 1;
  KeyTable keys_;
  mutable Mutex mutex_;
  std::shared_ptr<const State> state_ GUARDED_BY(mutex_) = std::make_shared<State>();
};

}  // namespace clusterctl::controller
