// The cryptographic primitives of the age format, taken from libcrypto. Any thread.
// Strings hold bytes. The functions check the sizes of keys, and return nothing if they fail.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterctl::backup::age {

inline constexpr size_t kKeyBytes = 32;
inline constexpr size_t kTagBytes = 16;

using Bytes = std::optional<std::string>;

Bytes random_bytes(size_t count);
Bytes hmac_sha256(std::string_view key, std::string_view text);
// Returns 32 bytes (RFC 5869).
Bytes hkdf_sha256(std::string_view secret, std::string_view salt, std::string_view info);
// Returns 32 bytes (RFC 7914), with N = 2^work_factor, r = 8 and p = 1. It needs N KiB of memory.
Bytes scrypt(std::string_view passphrase, std::string_view salt, int work_factor);

Bytes x25519_public(std::string_view secret);
// Fails for a point of low order, whose shared secret would be zero.
Bytes x25519_shared(std::string_view secret, std::string_view point);

// The nonce is an 11-byte big-endian counter and a byte that marks the last chunk.
struct Nonce {
  uint64_t counter = 0;
  bool last = false;
};
// These are ChaCha20-Poly1305 (RFC 8439). The tag follows the encrypted bytes.
Bytes seal(std::string_view key, Nonce nonce, std::string_view clear);
Bytes unseal(std::string_view key, Nonce nonce, std::string_view sealed);

// Compares in a time that does not depend on the content.
bool same_bytes(std::string_view a, std::string_view b);

}  // namespace clusterctl::backup::age
