// Keeps the one-time sign-in codes and the browser sessions that they are exchanged for.
// Both live in memory only, and only as digests. In a group of controllers, a pass carries a
// browser's rights to the next leader, where it serves as a code. Any thread.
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
  // The page gets a new pass every minute, and needs it for as long as a takeover may take.
  static constexpr std::chrono::minutes kPassLifetime{3};
  // These limit codes and sessions separately. A caller can displace only its own.
  static constexpr size_t kMaxPerCaller = 32, kMax = 4096;

  struct Secret {
    std::string text;
    Time expires;
  };

  Result<Secret> make_code(const http::Identity& caller, Time now) EXCLUDES(mutex_);
  // Uses up the code or the pass, and returns who made it.
  std::optional<http::Identity> take_code(std::string_view code, Time now) EXCLUDES(mutex_);

  // Makes and accepts passes from now on, or no longer if the secret is empty. `own_token` is the
  // daemon's; a pass that comes from it ends when it changes.
  void use_group(std::string secret, std::string_view own_token) EXCLUDES(mutex_);
  // Returns a pass that this object does not accept, so that it cannot undo signing out. Returns
  // "" without a group.
  std::string make_pass(const http::Identity& caller, Time now) const EXCLUDES(mutex_);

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
  std::optional<http::Identity> take_pass(std::string_view text, Time now) REQUIRES(mutex_);

  mutable Mutex mutex_;
  Grants codes_ GUARDED_BY(mutex_);
  Grants sessions_ GUARDED_BY(mutex_);
  std::string group_secret_ GUARDED_BY(mutex_);
  std::string own_token_mark_ GUARDED_BY(mutex_);
  std::string issuer_ GUARDED_BY(mutex_);
  std::map<std::string, Time> used_passes_ GUARDED_BY(mutex_);  // when each expires, by digest
};

}  // namespace clusterctl::api
