// Keeps the one-time sign-in codes and the browser sessions that they are exchanged for.
// Both live in memory only, and only as digests. Any thread.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/annotations.h"
#include "http/message.h"

namespace clusterctl::api {

class Sessions {
 public:
  static constexpr std::string_view kTokenPrefix = "CCTS-1-";
  static constexpr std::chrono::seconds kCodeLifetime{30};
  static constexpr std::chrono::hours kLifetime{12};
  // These limit codes and sessions separately. A caller can displace only its own.
  static constexpr size_t kMaxPerCaller = 32, kMax = 4096;

  struct Secret {
    std::string text;
    Time expires;
  };

  Result<Secret> make_code(const http::Identity& caller, Time now) EXCLUDES(mutex_);
  // Uses up the code and returns who made it.
  std::optional<http::Identity> take_code(std::string_view code, Time now) EXCLUDES(mutex_);

  Result<Secret> open(const http::Identity& caller, Time now) EXCLUDES(mutex_);
  // Returns the id under which the session of this token is kept.
  static std::string id_of(std::string_view token);
  // Returns the identity of a running session. Its named token may have been revoked since.
  std::optional<http::Identity> find(const std::string& id, Time now) const EXCLUDES(mutex_);
  void end(const std::string& id) EXCLUDES(mutex_);

 private:
  struct Grant {
    http::Identity caller;
    Time created, expires;
  };
  using Grants = std::map<std::string, Grant>;  // by the digest of the secret
  static Result<Secret> add(Grants& grants, std::string text, Grant grant);

  mutable Mutex mutex_;
  Grants codes_ GUARDED_BY(mutex_);
  Grants sessions_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::api
