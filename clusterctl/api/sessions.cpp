#include "api/sessions.h"

#include <algorithm>

#include "base/digest.h"
#include "base/ids.h"

namespace clusterctl::api {

std::string Sessions::id_of(std::string_view token) {
  return sha256_hex(token);
}

Result<Sessions::Secret> Sessions::add(Grants& grants, std::string text, Grant grant) {
  std::erase_if(grants, [&](const auto& entry) { return entry.second.expires <= grant.created; });
  size_t own = 0;
  auto oldest = grants.end();
  for (auto it = grants.begin(); it != grants.end(); ++it) {
    if (it->second.caller.name != grant.caller.name) continue;
    if (++own == 1 || it->second.created < oldest->second.created) oldest = it;
  }
  if (own >= kMaxPerCaller) grants.erase(oldest);
  if (grants.size() >= kMax)
    return fail(Code::kTooMany, "too_many", "too many browsers are signed in",
                "sign in with a token instead");
  if (grant.caller.expires) grant.expires = std::min(grant.expires, *grant.caller.expires);
  Secret out{std::move(text), grant.expires};
  grants.emplace(id_of(out.text), std::move(grant));
  return out;
}

Result<Sessions::Secret> Sessions::make_code(const http::Identity& caller, Time now) {
  const MutexLock lock(mutex_);
  return add(codes_, random_hex(16), {caller, now, now + kCodeLifetime});
}

std::optional<http::Identity> Sessions::take_code(std::string_view code, Time now) {
  const MutexLock lock(mutex_);
  const auto entry = codes_.extract(id_of(code));
  if (!entry || now >= entry.mapped().expires) return std::nullopt;
  return entry.mapped().caller;
}

Result<Sessions::Secret> Sessions::open(const http::Identity& caller, Time now) {
  const MutexLock lock(mutex_);
  return add(sessions_, std::string(kTokenPrefix) + random_hex(32), {caller, now, now + kLifetime});
}

std::optional<http::Identity> Sessions::find(const std::string& id, Time now) const {
  const MutexLock lock(mutex_);
  const auto it = sessions_.find(id);
  if (it == sessions_.end() || now >= it->second.expires) return std::nullopt;
  http::Identity out = it->second.caller;
  out.expires = it->second.expires;
  out.session = id;
  return out;
}

void Sessions::end(const std::string& id) {
  const MutexLock lock(mutex_);
  sessions_.erase(id);
}

}  // namespace clusterctl::api
