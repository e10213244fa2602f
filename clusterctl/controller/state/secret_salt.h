// Salts the digests of secrets. Pure; any thread.
// Nodes record them in clear, so without a salt they would let a reader of the store test guesses.
#pragma once

#include <map>
#include <string>

#include "base/json.h"

namespace clusterctl::controller {

// The daemon creates this secret only while there is no other: a new salt would make nodes drift.
inline constexpr const char* kSecretSalt = "store.salt";

inline Json salted(const Json& value, const std::map<std::string, Json>& secrets) {
  const auto salt = secrets.find(kSecretSalt);
  return salt == secrets.end() ? value : Json::array({salt->second, value});
}

}  // namespace clusterctl::controller
