// Says when the scheduler may pass over all nodes again.
// It does so with the lock held, so a pass after every commit would make each change cost more in a
// larger fleet. It is passive; one thread at a time may use it.
#pragma once

#include <chrono>
#include <cstdint>

namespace clusterctl::controller {

class PassPacing {
 public:
  using Steady = std::chrono::steady_clock::time_point;

  // Returns true if a pass over so many nodes may begin now. If not, it is owed.
  bool take(Steady now, size_t nodes) {
    owed_ = now < rested_;
    if (!owed_) rested_ = now + kRestPerNode * static_cast<int64_t>(nodes);
    return !owed_;
  }
  // Returns the time at which the scheduler has to wake without a commit.
  Steady next_round(Steady now) const { return owed_ ? rested_ : now + std::chrono::seconds(1); }

 private:
  static constexpr std::chrono::microseconds kRestPerNode{50};

  Steady rested_{};
  bool owed_ = false;
};

}  // namespace clusterctl::controller
