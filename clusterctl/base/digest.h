// SHA-256 and HMAC digests as lower-case hexadecimal. Pure; any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace clusterctl {

std::string sha256_hex(std::string_view text);
// HMAC-SHA256, RFC 2104.
std::string hmac_sha256_hex(std::string_view key, std::string_view text);

// Computes the SHA-256 of a text that arrives in pieces. One thread uses it.
class Sha256Stream {
 public:
  Sha256Stream();
  void add(std::string_view piece);
  std::string finish();

 private:
  std::shared_ptr<void> context_;
};

}  // namespace clusterctl
