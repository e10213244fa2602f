// Named API tokens: their text format and their stored record. Pure; any thread.
// The text is shown once, when the token is created. Only its digest is stored.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/role.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"

namespace clusterctl::access {

struct ApiToken {
  std::string id;  // the part of the text that is used for lookup
  std::string name;
  std::string digest;  // SHA-256 of the text, hexadecimal
  std::string by;      // the creator
  Time created{};
  std::optional<Time> expires;
  bool read_only = false;  // reading and dry runs only; a token with a role never has this
  Grant grant = {};
  bool held = false;  // A restore has brought it back, and nobody has confirmed it yet.
};

// Returns "CCTA-1-<id>-<secret>". The id has 12 base32 characters, the secret 40 hex digits.
std::string api_token_text(std::string_view id, std::string_view secret);
// Extracts the id. Returns nullopt if the text is not an API token.
std::optional<std::string> api_token_id(std::string_view text);
// Checks `text` against the token's digest in constant time.
bool token_matches(const ApiToken& token, std::string_view text);

// These convert to and from the stored record. The view for clients omits the digest.
Json to_record(const ApiToken& token);
Result<ApiToken> api_token_from_record(const Json& record);
Json token_view(const ApiToken& token);

}  // namespace clusterctl::access
