// Functions that read, create and check X.509 certificates and private keys in PEM format.
// New keys are P-256. Pure except for random keys and serial numbers; any thread. Errors have one
// line and name no file; the caller adds that.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"

namespace clusterctl::access {

struct Certificate {
  std::string pem;          // this certificate without its chain
  std::string fingerprint;  // SHA-256 of its DER, 64 lower-case hexadecimal digits
  Time not_before{}, not_after{};
  std::set<std::string> names;  // host names and addresses, in canonical_name() form
  bool authority = false;
  std::string key_pin = {};  // its public key as curl's --pinnedpubkey takes it: "sha256//…"
};

// Returns all certificates of the text in order. Fails if there is none or one is unreadable.
Result<std::vector<Certificate>> read_certificates(std::string_view pem);
// Checks that the key belongs to the certificate. Fails with kInvalid "bad_key" or "key_mismatch".
Status check_key(const Certificate& certificate, std::string_view key_pem);
// Checks that `issuer` signed `certificate`. Fails with kInvalid "wrong_issuer".
Status check_issuer(const Certificate& certificate, const Certificate& issuer);

struct Validity {
  Time from{}, to{};
};

Result<std::string> make_key();
// Returns the private key of a text that holds certificates as well.
Result<std::string> extract_key(std::string_view pem);
// Creates a self-signed authority that may sign server certificates but no intermediates.
Result<Certificate> make_authority(std::string_view key_pem, Validity validity);
enum class Use { kServer, kServerAndClient };
// Issues a certificate for these names.
Result<Certificate> issue(const Certificate& authority, std::string_view authority_key,
                          std::string_view key_pem, const std::set<std::string>& names,
                          Validity validity, Use use = Use::kServer);

// Returns a host name or address as a certificate holds it: in lower case, without brackets, zone
// or trailing dot, and IPv6 shortened. Returns "" for any other text.
std::string canonical_name(std::string_view name);

}  // namespace clusterctl::access
