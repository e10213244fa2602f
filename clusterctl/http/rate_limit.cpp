#include "http/rate_limit.h"

#include <algorithm>

namespace clusterctl::http {

bool RateLimit::admit(const std::string& address, Steady::time_point now) {
  return reserve(address, std::chrono::milliseconds(0), now).has_value();
}

std::optional<std::chrono::milliseconds> RateLimit::reserve(const std::string& address,
                                                            std::chrono::milliseconds longest,
                                                            Steady::time_point now) {
  MutexLock lock(mutex_);
  if (full_at_.size() >= addresses_) {
    std::erase_if(full_at_, [&](const auto& entry) { return entry.second <= now; });
    while (full_at_.size() >= addresses_) {
      full_at_.erase(
          std::min_element(full_at_.begin(), full_at_.end(),
                           [](const auto& a, const auto& b) { return a.second < b.second; }));
    }
  }
  Steady::time_point& full = full_at_.try_emplace(address, now).first->second;
  const Steady::time_point next = std::max(full, now) + interval_;
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(next - now - interval_ * burst_);
  if (wait > longest) return std::nullopt;
  full = next;
  return std::max(wait, std::chrono::milliseconds(0));
}

Status check_rate(RateLimit& limit, const Request& r) {
  if (r.peer.transport != Transport::kTcp || limit.admit(address_without_port(r.peer.address)))
    return {};
  return fail(Code::kTooMany, "too_many", "too many requests from this address",
              "wait as long as Retry-After says, and try again");
}

std::string address_without_port(const std::string& peer) {
  const size_t colon = peer.rfind(':');
  return colon == std::string::npos ? peer : peer.substr(0, colon);
}

}  // namespace clusterctl::http
