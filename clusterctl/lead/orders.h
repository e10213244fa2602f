// Passes a change of the controller's role from a request to the daemon's main thread.
// There is one order at a time. Any thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

#include "lead/member.h"

namespace clusterctl::lead {

struct Order {
  enum class Kind { kEnable, kStepDown, kDisable, kRescue };
  Kind kind = Kind::kEnable;
  MemberAddress contact = {};  // only for kEnable
  std::string by = {};         // only for kRescue, which no event can record beforehand
};

class Orders {
 public:
  // Repeating the present order succeeds. Any other one fails with kConflict "busy".
  Status place(Order order);
  std::optional<Order> pending() const;
  void finish(const Status& done);
  // Returns why the last order has failed, or "".
  std::string failure() const;

  void wake();
  // Returns after an order, a wake(), a stop or `limit`.
  void wait(std::chrono::milliseconds limit, const std::stop_token& stop);

 private:
  mutable std::mutex mutex_;
  std::condition_variable_any changed_;
  bool woken_ = false;
  std::optional<Order> pending_;
  std::string failure_;
};

}  // namespace clusterctl::lead
