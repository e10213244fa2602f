// These slots limit the number of streams, and share it between clients. Any thread may use them.
#pragma once

#include <map>

#include "base/annotations.h"
#include "http/shares.h"

namespace clusterctl::http {

class StreamSlots {
 public:
  explicit StreamSlots(size_t most) : most_(most) {}

  // Gives the stream `id` a slot. If none is free, it takes the newest slot of the client that
  // holds most, provided that this client holds more than `peer` would. Returns the stream that is
  // left without a slot, which may be `id` itself, or 0.
  uint64_t claim(uint64_t id, const Peer& peer) EXCLUDES(mutex_);
  // Does nothing if the stream has lost its slot.
  void release(uint64_t id) EXCLUDES(mutex_);
  bool holds(uint64_t id) const EXCLUDES(mutex_);
  size_t count() const EXCLUDES(mutex_);

 private:
  const size_t most_;
  mutable Mutex mutex_;
  Shares shares_ GUARDED_BY(mutex_);
  std::map<uint64_t, Share> slots_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::http
