#include "store/sealed_value.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <format>
#include <memory>

#include "base/base64.h"
#include "base/digest.h"

namespace clusterctl::store {
namespace {

constexpr std::string_view kSealedHead = R"({"v":1,"sealed":")", kSealedTail = R"("})";
constexpr size_t kIdDigits = 12, kNonceBytes = 12, kTagBytes = 16;
constexpr size_t kFrameBytes = kSealedHead.size() + kIdDigits + 1 + kSealedTail.size();

unsigned char* writable_bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

const unsigned char* readable_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::unexpected<Error> cipher_failed() {
  return fail(Code::kInternal, "crypto", "OpenSSL cannot seal a record with AES-256-GCM");
}

// Encrypts and writes `tag`, or decrypts and checks it.
std::optional<std::string> run_gcm(bool encrypt, const SealingKey& key, std::string_view nonce,
                                   std::string_view record, std::string_view in, std::string& tag) {
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(
      EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* c = context.get();
  std::string out(in.size(), '\0');
  int size = 0;
  const auto pass = [&](unsigned char* to, std::string_view from) {
    return from.empty() ||
           EVP_CipherUpdate(c, to, &size, readable_bytes(from), static_cast<int>(from.size())) == 1;
  };
  const auto control = [&](int what) {
    return EVP_CIPHER_CTX_ctrl(c, what, kTagBytes, tag.data()) == 1;
  };
  const bool ok = c && key.bytes.size() == SealingKey::kBytes &&
                  EVP_CipherInit_ex(c, EVP_aes_256_gcm(), nullptr, readable_bytes(key.bytes),
                                    readable_bytes(nonce), encrypt ? 1 : 0) == 1 &&
                  pass(nullptr, record) && pass(writable_bytes(out), in) &&
                  (encrypt || control(EVP_CTRL_GCM_SET_TAG)) &&
                  EVP_CipherFinal_ex(c, writable_bytes(out) + out.size(), &size) == 1 &&
                  (!encrypt || control(EVP_CTRL_GCM_GET_TAG));
  return ok ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace

SealingKey::SealingKey(std::string key_bytes)
    : bytes(std::move(key_bytes)),
      id(hmac_sha256_hex(bytes, "the id of a sealing key").substr(0, kIdDigits)) {}

Result<SealingKey> SealingKey::random() {
  std::string bytes(kBytes, '\0');
  if (RAND_priv_bytes(writable_bytes(bytes), kBytes) != 1) return cipher_failed();
  return SealingKey(std::move(bytes));
}

std::string_view sealed_by(std::string_view value) {
  if (!value.starts_with(kSealedHead) || value.size() < kFrameBytes) return "";
  return value.substr(kSealedHead.size(), kIdDigits);
}

size_t clear_size(std::string_view value) {
  if (sealed_by(value).empty()) return value.size();
  const size_t bytes = (value.size() - kFrameBytes) * 3 / 4;
  return bytes < kNonceBytes + kTagBytes ? 0 : bytes - kNonceBytes - kTagBytes;
}

Result<std::string> seal(const SealingKey& key, std::string_view record, std::string_view clear) {
  std::string nonce(kNonceBytes, '\0'), tag(kTagBytes, '\0');
  if (RAND_bytes(writable_bytes(nonce), kNonceBytes) != 1) return cipher_failed();
  const auto encrypted = run_gcm(true, key, nonce, record, clear, tag);
  if (!encrypted) return cipher_failed();
  return std::format("{}{}:{}{}", kSealedHead, key.id, base64_encode(nonce + *encrypted + tag),
                     kSealedTail);
}

std::optional<std::string> unseal(const SealingKey& key, std::string_view record,
                                  std::string_view value) {
  if (sealed_by(value) != key.id || !value.ends_with(kSealedTail)) return std::nullopt;
  const auto bytes =
      base64_decode(value.substr(kFrameBytes - kSealedTail.size(), value.size() - kFrameBytes));
  if (!bytes || bytes->size() < kNonceBytes + kTagBytes) return std::nullopt;
  const std::string_view all = *bytes;
  std::string tag(all.substr(all.size() - kTagBytes));
  return run_gcm(false, key, all.substr(0, kNonceBytes), record,
                 all.substr(kNonceBytes, all.size() - kNonceBytes - kTagBytes), tag);
}

}  // namespace clusterctl::store
