// The form of a sealed value, {"v":1,"sealed":"KEY_ID:BASE64"}, and its AES-256-GCM. Any thread.
// The bytes are a random nonce, the encrypted value and the tag. The record's key is the associated
// data, so a value opens only in its own record.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace clusterctl::store {

struct SealingKey {
  static constexpr size_t kBytes = 32;

  explicit SealingKey(std::string key_bytes);
  static Result<SealingKey> random();

  std::string bytes;
  std::string id;  // 12 hex digits of a digest of the key
};

// Returns the id of the key that sealed the value, or "" for a clear value.
std::string_view sealed_by(std::string_view value);
// Returns the size that the value has in clear.
size_t clear_size(std::string_view value);

Result<std::string> seal(const SealingKey& key, std::string_view record, std::string_view clear);
// Returns nothing if the value was changed, or belongs to another record or key.
std::optional<std::string> unseal(const SealingKey& key, std::string_view record,
                                  std::string_view value);

}  // namespace clusterctl::store
