// Limits the rate of unauthenticated requests with a token bucket for each client address.
// Its memory is bounded. Any thread.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "base/annotations.h"
#include "http/message.h"

namespace clusterctl::http {

class RateLimit {
 public:
  using Steady = std::chrono::steady_clock;

  // Allows `burst` requests at once, then one per `interval`. Tracks at most `addresses` clients;
  // beyond that it forgets those with the fullest buckets.
  RateLimit(int burst, std::chrono::milliseconds interval, size_t addresses = 4096)
      : burst_(burst), interval_(interval), addresses_(addresses) {}

  // Returns false if the address has exceeded its limit.
  bool admit(const std::string& address, Steady::time_point now = Steady::now()) EXCLUDES(mutex_);
  // Admits a request that can wait. Returns how long it must, or nullopt if that would be more than
  // `longest`.
  std::optional<std::chrono::milliseconds> reserve(const std::string& address,
                                                   std::chrono::milliseconds longest,
                                                   Steady::time_point now = Steady::now())
      EXCLUDES(mutex_);

 private:
  const int burst_;
  const std::chrono::milliseconds interval_;
  const size_t addresses_;
  Mutex mutex_;
  // The time at which each address's bucket is full again.
  std::map<std::string, Steady::time_point> full_at_ GUARDED_BY(mutex_);
};

// Fails with kTooMany if a TCP client has exceeded the limit.
Status check_rate(RateLimit& limit, const Request& r);

// Returns "10.0.0.5" for "10.0.0.5:4711", and "[::1]" for "[::1]:4711".
std::string address_without_port(const std::string& peer);

}  // namespace clusterctl::http
