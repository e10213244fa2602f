// Verification of an https:// server's certificate, with a one-line explanation of failures.
// It trusts a pinned authority, which must be in the server's chain, or else the authorities of a
// file or of the system. libcurl checks the host name. One thread.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/files.h"

struct x509_st;

namespace clusterctl::client {

class ServerTrust {
 public:
  // `pin`: 64 lower-case hexadecimal digits, or empty.
  explicit ServerTrust(std::string pin) : pin_(std::move(pin)) {}
  ServerTrust(const ServerTrust&) = delete;
  ServerTrust& operator=(const ServerTrust&) = delete;

  // Call this before each connection with libcurl's SSL_CTX, which must not outlive this object.
  void install(void* ssl_context);
  // Explains a failed handshake with `server`. `host` is the requested name, and `reason` is the
  // library's error text.
  Error explain(const std::string& server, const std::string& host, std::string_view reason) const;

 private:
  enum class Verdict { kNotAsked, kGood, kUnknownAuthority, kOtherPin, kExpired, kNotYet, kBad };
  struct Check;
  void judge(int error, bool good, const x509_st* leaf);

  const std::string pin_;
  // The results of the last handshake.
  Verdict verdict_ = Verdict::kNotAsked;
  std::string shown_;  // the fingerprint of the last certificate in the server's chain
  std::string names_;  // the names in the server's certificate
  std::string detail_;
};

// Normalises "AB:12…" or "ab12…" to 64 lower-case hexadecimal digits. Fails with kInvalid
// "bad_fingerprint".
Result<std::string> parse_fingerprint(std::string_view text);
// Checks that the file holds a certificate. Fails with kInvalid "bad_ca_file".
Status check_ca_file(const fs::path& file);

}  // namespace clusterctl::client
