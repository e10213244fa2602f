// Passes: short-lived credentials that any controller of a group signs and its leader accepts.
// Nothing about a pass is stored. Pure; any thread.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "access/role.h"
#include "base/clock.h"
#include "base/error.h"

namespace clusterctl::access {

inline constexpr std::string_view kPassPrefix = "CCTP-1-";
inline constexpr std::chrono::seconds kPassLifetime{60};
// A pass is accepted for this long after it has expired, because the issuer's clock may be behind.
inline constexpr std::chrono::seconds kPassClockDifference{120};

struct Pass {
  enum class Kind {
    kSocket,      // a caller of the issuer's Unix socket, with its rights
    kController,  // a standby, which has only Right::kCopyState
    kSession,     // a browser session; it is no bearer token, but opens a session on a new leader
  };
  Kind kind = Kind::kSocket;
  std::string who;     // the caller's name, such as "uid:1000", or the standby's
  std::string issuer;  // the controller that signs
  Time expires{};
  // Only a session has these: the id of its named token, if any, and its own limits.
  std::string token = {};
  bool read_only = false;
  Time session_ends{};
  // A caller of the socket and its session have these, as the issuer knows them.
  Roles roles = {};
  std::string login = {};

  bool operator==(const Pass&) const = default;
};

// Returns "CCTP-1-<content>-<HMAC-SHA256>", both in hexadecimal.
std::string sign_pass(const Pass& pass, std::string_view secret);
// Checks the signature and the time. Fails with kUnauthenticated: "wrong_pass", which an empty
// secret always gives, or "pass_expired".
Result<Pass> read_pass(std::string_view text, std::string_view secret, Time now);

}  // namespace clusterctl::access
