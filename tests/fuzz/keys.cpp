// The input is read as each kind of key and token.
#include <format>

#include "access/api_token.h"
#include "access/certificate.h"
#include "access/join_token.h"
#include "access/pass.h"
#include "ansible/private_key.h"
#include "ansible/render.h"
#include "backup/age_keys.h"
#include "base/base64.h"
#include "base/digest.h"
#include "base/mask.h"
#include "base/names.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "client/server_trust.h"
#include "harness.h"
#include "store/sealing_keys.h"

namespace clusterctl::fuzz {
namespace {

constexpr std::string_view kGroupSecret = "the secret of the group";

void read_ssh_keys(std::string_view input) {
  if (const auto key = plain_ssh_key(input)) {
    require_line(*key);
    require(plain_ssh_key(*key) == key && split(*key, ' ').size() == 2, "a key has two words",
            *key);
    require(ssh_fingerprint(input).size() == 50, "a key has a fingerprint");
  }
  for (const auto& [id, key] : ansible::learnt_host_keys(input))
    require(is_word(id) && plain_ssh_key(key) == key, "a learnt key is plain", key);
  require(base64_decode(base64_encode(input)) == input, "base64 is read as it is written");
  if (input.find("KEY") == input.npos) return;
  const fs::path file = empty_folder() / "key";
  write_file(file, input);
  accepted(ansible::check_private_key(file));
}

void read_tokens(std::string_view input) {
  if (const auto id = access::api_token_id(input)) {
    const std::string_view secret = input.substr(input.rfind('-') + 1);
    require(access::api_token_text(*id, secret) == input, "an API token has one spelling");
    require(mask_tokens(input) == "CCTA-…", "an API token is masked");
  }
  if (const auto token = access::parse_join_token(input); accepted(token)) {
    require(access::parse_join_token(access::format(*token)) == *token,
            "a join token is read as it is written");
    require(mask_tokens(input).find(token->secret) == std::string::npos, "a join token is masked");
  }
  const std::string masked = mask_path(input);
  require(mask_tokens(masked) == masked, "masking leaves no token", masked);
}

// The fuzzer cannot guess a signature, so the input is also signed as the content of a pass.
void read_passes(std::string_view input) {
  require(!accepted(access::read_pass(input, kGroupSecret, kNow)), "no pass is forged");
  if (!input.starts_with('{')) return;
  std::string text(access::kPassPrefix);
  for (const unsigned char c : input) text += std::format("{:02x}", c);
  text += "-" + hmac_sha256_hex(kGroupSecret, text);
  const auto pass = access::read_pass(text, kGroupSecret, kNow);
  if (!accepted(pass)) return;
  const auto again = access::read_pass(access::sign_pass(*pass, kGroupSecret), kGroupSecret, kNow);
  require(again && again->who == pass->who && again->expires == pass->expires,
          "a pass is read as it is signed");
}

void read_key_files(std::string_view input) {
  if (const auto key = backup::age::parse_recipient(input); accepted(key))
    require(key->size() == 32, "a recipient has 32 bytes");
  accepted(backup::age::parse_recipients_file(input, "file"));
  accepted(backup::age::parse_identity_file(input, "file"));
  accepted(backup::age::parse_passphrase_file(input, "file"));
  if (const auto ring = store::parse_ring(input, "file"); accepted(ring)) {
    const auto again = store::parse_ring(store::ring_text(*ring), "file");
    require(again && store::ring_text(*again) == store::ring_text(*ring),
            "a ring is read as it is written");
  }
  static const store::SealingKey key(std::string(store::SealingKey::kBytes, 'k'));
  require(!store::unseal(key, "record", input), "no sealed value is forged");
  store::clear_size(input);
}

void read_certificates(std::string_view input) {
  if (const auto digits = client::parse_fingerprint(input); accepted(digits))
    require(digits->size() == 64, "a fingerprint has 64 digits");
  if (input.starts_with("-----BEGIN CERT")) accepted(access::read_certificates(input));
}

}  // namespace

void fuzz_one(std::string_view input) {
  read_ssh_keys(input);
  read_tokens(input);
  read_passes(input);
  read_key_files(input);
  read_certificates(input);
}

}  // namespace clusterctl::fuzz
