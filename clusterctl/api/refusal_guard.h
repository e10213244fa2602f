// Counts and slows the refused requests of each address. Any thread.
// Requests with valid credentials and rights are never held up, so nobody can lock a colleague out.
#pragma once

#include <chrono>
#include <functional>

#include "api/http_types.h"
#include "controller/state/audit_record.h"
#include "http/rate_limit.h"

namespace clusterctl::api {

// The entry's `who` is empty if the caller is unknown.
using CountRefusal = std::function<void(controller::AuditEntry)>;

class RefusalGuard {
 public:
  // An address gets so many refusals at once, and then one for each interval.
  static constexpr int kBurst = 100;
  static constexpr std::chrono::milliseconds kInterval{200};
  // A refusal that would have to wait longer becomes 429.
  static constexpr std::chrono::seconds kLongestDelay{5};

  explicit RefusalGuard(CountRefusal count) : count_(std::move(count)) {}

  // Leaves the response alone unless it is a refusal.
  void see(const Request& request, Response& response);

 private:
  const CountRefusal count_;
  http::RateLimit limit_{kBurst, kInterval};
};

}  // namespace clusterctl::api
