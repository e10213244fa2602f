#include "lead/orders.h"

#include "base/log.h"

namespace clusterctl::lead {

Status Orders::place(Order order) {
  {
    const std::lock_guard lock(mutex_);
    if (pending_ && pending_->kind == order.kind) return {};
    if (pending_) {
      return fail(Code::kConflict, "busy", "this controller is changing its role",
                  "try again when that has ended");
    }
    pending_ = std::move(order);
    failure_.clear();
  }
  wake();
  return {};
}

std::optional<Order> Orders::pending() const {
  const std::lock_guard lock(mutex_);
  return pending_;
}

void Orders::finish(const Status& done) {
  if (!done) log::error("{}", done.error().line());
  const std::lock_guard lock(mutex_);
  pending_.reset();
  failure_ = done ? "" : done.error().line();
}

std::string Orders::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

void Orders::wake() {
  const std::lock_guard lock(mutex_);
  woken_ = true;
  changed_.notify_all();
}

void Orders::wait(std::chrono::milliseconds limit, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, stop, limit, [this] { return woken_; });
  woken_ = false;
}

}  // namespace clusterctl::lead
