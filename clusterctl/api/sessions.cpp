#include "api/sessions.h"

#include <algorithm>

#include "access/pass.h"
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
  if (code.starts_with(access::kPassPrefix)) return take_pass(code, now);
  const auto entry = codes_.extract(id_of(code));
  if (!entry || now >= entry.mapped().expires) return std::nullopt;
  return entry.mapped().caller;
}

void Sessions::use_group(std::string secret, std::string_view own_token) {
  const MutexLock lock(mutex_);
  own_token_mark_ = hmac_sha256_hex(secret, own_token).substr(0, 16);
  group_secret_ = std::move(secret);
  if (issuer_.empty()) issuer_ = random_hex(8);
}

std::string Sessions::make_pass(const http::Identity& caller, Time now) const {
  const MutexLock lock(mutex_);
  if (group_secret_.empty()) return "";
  const Time ends = std::min(now + kLifetime, caller.expires.value_or(Time::max()));
  return access::sign_pass({access::Pass::Kind::kSession, caller.name, issuer_, now + kPassLifetime,
                            caller.name == "token" ? own_token_mark_ : caller.token,
                            caller.read_only, ends, caller.grant.roles, caller.login},
                           group_secret_);
}

std::optional<http::Identity> Sessions::take_pass(std::string_view text, Time now) {
  const auto pass = access::read_pass(text, group_secret_, now);
  if (!pass || pass->kind != access::Pass::Kind::kSession || pass->issuer == issuer_ ||
      now >= pass->session_ends)
    return std::nullopt;
  const bool by_own_token = pass->who == "token";
  if (by_own_token && pass->token != own_token_mark_) return std::nullopt;
  std::erase_if(used_passes_, [&](const auto& entry) { return entry.second <= now; });
  if (used_passes_.size() >= kMax ||
      !used_passes_.emplace(id_of(text), pass->expires + access::kPassClockDifference).second)
    return std::nullopt;
  const std::string token = by_own_token ? "" : pass->token;
  http::Identity out{pass->who, !token.empty(), token, pass->read_only, pass->session_ends};
  out.grant.roles = pass->roles;
  out.login = pass->login;
  return out;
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
