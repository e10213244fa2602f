#include "http/stream_slots.h"

namespace clusterctl::http {

uint64_t StreamSlots::claim(uint64_t id, const Peer& peer) {
  const MutexLock lock(mutex_);
  Weight highest = slots_.try_emplace(id, shares_, peer, 1).first->second.weight();
  if (slots_.size() <= most_) return 0;
  uint64_t loser = id;
  for (auto slot = slots_.rbegin(); slot != slots_.rend(); ++slot) {
    if (slot->second.weight() <= highest) continue;
    highest = slot->second.weight();
    loser = slot->first;
  }
  slots_.erase(loser);
  return loser;
}

void StreamSlots::release(uint64_t id) {
  const MutexLock lock(mutex_);
  slots_.erase(id);
}

bool StreamSlots::holds(uint64_t id) const {
  const MutexLock lock(mutex_);
  return slots_.contains(id);
}

size_t StreamSlots::count() const {
  const MutexLock lock(mutex_);
  return slots_.size();
}

}  // namespace clusterctl::http
