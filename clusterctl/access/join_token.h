// The text format of join tokens, which allow a machine to announce itself.
// After a prefix and a format number come the fingerprint of the controller's certificate authority
// (with which the machine verifies the controller), the token's id and its secret:
//
//   CCTJ-1-<64 hex>-<8 base32>-<26 base32>
//
// The daemon and the command line both parse it. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace clusterctl::access {

struct JoinTokenText {
  std::string ca;  // lower-case hexadecimal SHA-256 of the authority's certificate
  std::string id;
  std::string secret;
  bool operator==(const JoinTokenText&) const = default;
};

inline constexpr size_t kJoinTokenIdSize = 8;
inline constexpr size_t kJoinTokenSecretSize = 26;
// Returns the placeholder fingerprint of a controller without a certificate authority.
std::string no_authority();

std::string format(const JoinTokenText& token);
// Fails with kInvalid "bad_join_token". The message never quotes the text.
Result<JoinTokenText> parse_join_token(std::string_view text);

// Returns the digest that is stored instead of the secret.
std::string digest(std::string_view secret);
// Compares two digests in constant time.
bool same_digest(std::string_view a, std::string_view b);

}  // namespace clusterctl::access
