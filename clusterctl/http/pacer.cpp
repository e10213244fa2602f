#include "http/pacer.h"

#include <algorithm>

namespace clusterctl::http {

std::chrono::nanoseconds Pacer::pause_after(const std::string& network,
                                            std::chrono::nanoseconds used, Steady now) {
  constexpr std::chrono::milliseconds kCredit{10};  // A network may be so far ahead of its share.
  constexpr std::chrono::seconds kLongestPause{5};
  const MutexLock lock(mutex_);
  std::erase_if(booked_until_, [&](const auto& entry) { return entry.second <= now; });
  Steady& booked = booked_until_.try_emplace(network, now).first->second;
  booked = std::min(booked + 2 * used * std::ssize(booked_until_), now + kCredit + kLongestPause);
  return std::max(booked - kCredit, now) - now;
}

}  // namespace clusterctl::http
