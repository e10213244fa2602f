#include "http/work_queue.h"

#include <algorithm>

#include "http/shares.h"

namespace clusterctl::http {

void WorkQueue::push(Work work) {
  const std::string network = network_of(work.peer);
  const MutexLock lock(mutex_);
  const auto [entry, fresh] = lane_of_.try_emplace(network);
  if (fresh) entry->second = lanes_.insert(lanes_.end(), Lane{network});
  entry->second->waiting.push_back(std::move(work));
  changed_.notify_one();
}

std::optional<Work> WorkQueue::take() {
  const MutexLock lock(mutex_);
  while (lanes_.empty() && !stopping_) changed_.wait(mutex_);
  if (stopping_) return std::nullopt;
  const auto lane = lanes_.begin();
  Work work = std::move(lane->waiting.front());
  lane->waiting.pop_front();
  lanes_.splice(lanes_.end(), lanes_, lane);
  remove_if_empty(lane);
  return work;
}

bool WorkQueue::cancel(uint64_t connection, const Peer& peer) {
  const MutexLock lock(mutex_);
  const auto entry = lane_of_.find(network_of(peer));
  if (entry == lane_of_.end()) return false;
  std::deque<Work>& waiting = entry->second->waiting;
  const auto work = std::ranges::find(waiting, connection, &Work::connection);
  if (work == waiting.end()) return false;
  waiting.erase(work);
  remove_if_empty(entry->second);
  return true;
}

void WorkQueue::stop() {
  const MutexLock lock(mutex_);
  stopping_ = true;
  changed_.notify_all();
}

void WorkQueue::remove_if_empty(Lanes::iterator lane) {
  if (!lane->waiting.empty()) return;
  lane_of_.erase(lane->network);
  lanes_.erase(lane);
}

}  // namespace clusterctl::http
