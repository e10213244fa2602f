#include "backup/age_stanzas.h"

#include <algorithm>
#include <charconv>
#include <format>
#include <set>

#include "backup/age_crypto.h"
#include "backup/age_keys.h"
#include "base/base64.h"
#include "base/strings.h"

namespace clusterctl::backup::age {
namespace {

constexpr const char* kX25519Type = "X25519";
constexpr const char* kScryptType = "scrypt";
constexpr size_t kSaltBytes = 16, kWrappedKeyBytes = 32;
// The program age writes 18 too. Each step doubles time and memory, and 20 takes 1 GiB.
constexpr int kWorkFactor = 18, kMaxWorkFactor = 20;

Bytes x25519_wrap_key(const Bytes& shared, const std::string& share, const std::string& recipient) {
  if (!shared) return std::nullopt;
  return hkdf_sha256(*shared, share + recipient, "age-encryption.org/v1/X25519");
}

Bytes scrypt_wrap_key(std::string_view passphrase, const std::string& salt, int work_factor) {
  return scrypt(passphrase, "age-encryption.org/v1/scrypt" + salt, work_factor);
}

Bytes header_mac(std::string_view file_key, const std::vector<Stanza>& stanzas) {
  const Bytes key = hkdf_sha256(file_key, "", "header");
  return key ? hmac_sha256(*key, header_before_mac(stanzas)) : std::nullopt;
}

Result<std::vector<Stanza>> wrap_for_recipients(std::string_view file_key,
                                                const std::vector<std::string>& recipients) {
  std::vector<Stanza> out;
  std::set<std::string> seen;
  for (const std::string& text : recipients) {
    const auto recipient = parse_recipient(text);
    if (!recipient) return fail(recipient.error());
    if (!seen.insert(*recipient).second) continue;
    const Bytes secret = random_bytes(kKeyBytes);
    const Bytes share = secret ? x25519_public(*secret) : std::nullopt;
    if (!share) return crypto_failed();
    const Bytes key = x25519_wrap_key(x25519_shared(*secret, *recipient), *share, *recipient);
    const Bytes body = key ? seal(*key, {}, file_key) : std::nullopt;
    if (!body) return crypto_failed();
    out.push_back({{kX25519Type, base64_encode(*share)}, *body});
  }
  return out;
}

Result<std::vector<Stanza>> wrap_for_passphrase(std::string_view file_key,
                                                std::string_view passphrase) {
  const Bytes salt = random_bytes(kSaltBytes);
  const Bytes key = salt ? scrypt_wrap_key(passphrase, *salt, kWorkFactor) : std::nullopt;
  const Bytes body = key ? seal(*key, {}, file_key) : std::nullopt;
  if (!body) return crypto_failed();
  const Stanza stanza{{kScryptType, base64_encode(*salt), std::to_string(kWorkFactor)}, *body};
  return std::vector<Stanza>{stanza};
}

// Returns the decoded second argument, if the stanza has the shape that its type demands.
Bytes stanza_parameter(const Stanza& stanza, size_t arguments, size_t bytes) {
  if (stanza.arguments.size() != arguments || stanza.body.size() != kWrappedKeyBytes)
    return std::nullopt;
  Bytes value = canonical_base64(stanza.arguments[1]);
  if (value && value->size() != bytes) return std::nullopt;
  return value;
}

// Returns 0 unless the text is a positive decimal number without a leading zero.
int parse_work_factor(const std::string& text) {
  int value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value > 0 && std::to_string(value) == text ? value : 0;
}

Result<std::string> unwrap_with_passphrase(const Header& header, const std::string& passphrase,
                                           std::string_view name) {
  const Stanza& stanza = header.stanzas.front();
  const Bytes salt = stanza_parameter(stanza, 3, kSaltBytes);
  const int work_factor = salt ? parse_work_factor(stanza.arguments[2]) : 0;
  if (header.stanzas.size() != 1 || work_factor == 0)
    return damaged_file(name, "its header cannot be read");
  if (work_factor > kMaxWorkFactor) {
    return fail(Code::kRefused, "foreign_file",
                std::format("{} has the scrypt work factor {}, and the limit is {}", name,
                            work_factor, kMaxWorkFactor),
                "decrypt it with age -d, and use the result");
  }
  if (passphrase.empty()) {
    return fail(Code::kRefused, "needs_key", std::format("{} is encrypted with a passphrase", name),
                "give that passphrase");
  }
  const Bytes key = scrypt_wrap_key(passphrase, *salt, work_factor);
  if (!key) return crypto_failed();
  if (Bytes file_key = unseal(*key, {}, stanza.body)) return std::move(*file_key);
  return fail(Code::kRefused, "wrong_key", std::format("the passphrase does not open {}", name),
              "check the passphrase; spaces and case count");
}

Result<std::string> unwrap_with_identities(const Header& header, const std::string& identities,
                                           std::string_view name) {
  if (identities.empty()) {
    return fail(Code::kRefused, "needs_key", std::format("{} is encrypted to a public key", name),
                "give the identity that holds its secret key");
  }
  const auto secrets = parse_identity_file(identities, "the identity");
  if (!secrets) return fail(secrets.error());
  for (const std::string& secret : *secrets) {
    const Bytes recipient = x25519_public(secret);
    if (!recipient) return crypto_failed();
    for (const Stanza& stanza : header.stanzas) {
      if (stanza.arguments.front() != kX25519Type) continue;
      const Bytes share = stanza_parameter(stanza, 2, kKeyBytes);
      const Bytes key =
          share ? x25519_wrap_key(x25519_shared(secret, *share), *share, *recipient) : std::nullopt;
      if (!key) return damaged_file(name, "its header cannot be read");
      if (Bytes file_key = unseal(*key, {}, stanza.body)) return std::move(*file_key);
    }
  }
  return fail(Code::kRefused, "wrong_key", std::format("the identity does not open {}", name),
              "give the identity of a recipient that the backup was made for");
}

}  // namespace

Result<std::string> wrap_file_key(std::string_view file_key, const AgeLock& lock) {
  if (lock.empty()) {
    return fail(Code::kInvalid, "bad_recipient", "encryption needs a recipient or a passphrase",
                "give one of them");
  }
  const auto stanzas = lock.recipients.empty() ? wrap_for_passphrase(file_key, lock.passphrase)
                                               : wrap_for_recipients(file_key, lock.recipients);
  if (!stanzas) return fail(stanzas.error());
  const Bytes mac = header_mac(file_key, *stanzas);
  if (!mac) return crypto_failed();
  std::string text = header_text(*stanzas, *mac);
  if (text.size() <= kMaxHeaderBytes) return text;
  return fail(Code::kInvalid, "bad_recipient",
              std::format("{} recipients are too many for one file", stanzas->size()),
              "give at most 600");
}

bool has_passphrase(const Header& header) {
  return std::any_of(header.stanzas.begin(), header.stanzas.end(),
                     [](const Stanza& stanza) { return stanza.arguments.front() == kScryptType; });
}

Result<std::string> unwrap_file_key(const Header& header, const AgeKeys& keys,
                                    std::string_view name) {
  const std::string shown = one_line(name);
  auto file_key = has_passphrase(header) ? unwrap_with_passphrase(header, keys.passphrase, shown)
                                         : unwrap_with_identities(header, keys.identities, shown);
  if (!file_key) return file_key;
  // The parser accepts one spelling only, so the stanzas give the file's own bytes again.
  const Bytes mac = header_mac(*file_key, header.stanzas);
  if (!mac) return crypto_failed();
  if (!same_bytes(*mac, header.mac)) return damaged_file(name, "its header was changed");
  return file_key;
}

std::unexpected<Error> crypto_failed() {
  return fail(Code::kInternal, "crypto_failed", "OpenSSL could not compute a key or a cipher",
              "check that memory is free, and that OpenSSL is not limited to FIPS algorithms");
}

}  // namespace clusterctl::backup::age
