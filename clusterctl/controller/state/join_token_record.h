// The stored record of a join token, which holds the digest of its secret but never its text.
// Ended tokens are kept for a while, so that a refusal can give the reason.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/json.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

inline constexpr std::string_view kJoinTokenPrefix = "join_tokens/";

struct JoinToken {
  std::string id;
  std::string digest;  // digest of the secret; never shown
  std::string by;      // its creator
  Time created{}, expires{};
  int64_t uses = 1;  // number of machines that may join with it
  int64_t used = 0;
  std::optional<Time> revoked;
  std::string revoked_by;
  bool operator==(const JoinToken&) const = default;
};

// Returns "active", "used", "expired" or "revoked".
std::string_view state_word(const JoinToken& token, Time now);

Json to_json(const JoinToken& token, Time now);  // for the API
void convert(JsonFields& f, JoinToken& token);

}  // namespace clusterctl::controller
