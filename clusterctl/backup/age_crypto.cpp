#include "backup/age_crypto.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>
#include <memory>

namespace clusterctl::backup::age {
namespace {

using CurveKey = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Cipher = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

const unsigned char* input(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

unsigned char* output(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

// An error that stayed in this thread's queue would be blamed on its next TLS call.
Bytes bytes_if(bool ok, std::string bytes) {
  if (ok) return bytes;
  ERR_clear_error();
  return std::nullopt;
}

CurveKey secret_key(std::string_view secret) {
  return {EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, input(secret), secret.size()),
          EVP_PKEY_free};
}

// Runs the cipher over `text` into `out`. The caller deals with the tag.
Cipher run_cipher(std::string_view key, Nonce nonce, bool encrypt, std::string_view text,
                  std::string& out) {
  std::array<unsigned char, 12> iv{};
  for (size_t i = 0; i < sizeof nonce.counter; ++i)
    iv[10 - i] = static_cast<unsigned char>(nonce.counter >> (8 * i));
  iv[11] = nonce.last ? 1 : 0;
  Cipher cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int written = 0;
  const bool ok =
      cipher && key.size() == kKeyBytes &&
      EVP_CipherInit_ex(cipher.get(), EVP_chacha20_poly1305(), nullptr, input(key), iv.data(),
                        encrypt ? 1 : 0) == 1 &&
      (text.empty() || EVP_CipherUpdate(cipher.get(), output(out), &written, input(text),
                                        static_cast<int>(text.size())) == 1);
  if (!ok) cipher.reset();
  return cipher;
}

}  // namespace

Bytes random_bytes(size_t count) {
  std::string out(count, '\0');
  const bool ok = RAND_priv_bytes(output(out), static_cast<int>(count)) == 1;
  return bytes_if(ok, std::move(out));
}

Bytes hmac_sha256(std::string_view key, std::string_view text) {
  std::string out(kKeyBytes, '\0');
  const bool ok = HMAC(EVP_sha256(), key.empty() ? "" : key.data(), static_cast<int>(key.size()),
                       input(text), text.size(), output(out), nullptr) != nullptr;
  return bytes_if(ok, std::move(out));
}

// The output is as long as one digest, so the expansion has a single round.
Bytes hkdf_sha256(std::string_view secret, std::string_view salt, std::string_view info) {
  const Bytes extracted = hmac_sha256(salt, secret);
  return extracted ? hmac_sha256(*extracted, std::string(info) + '\x01') : std::nullopt;
}

Bytes scrypt(std::string_view passphrase, std::string_view salt, int work_factor) {
  const uint64_t rounds = uint64_t{1} << work_factor;
  const uint64_t memory_limit = (rounds + 1024) * 1024;
  std::string out(kKeyBytes, '\0');
  const bool ok = EVP_PBE_scrypt(passphrase.data(), passphrase.size(), input(salt), salt.size(),
                                 rounds, 8, 1, memory_limit, output(out), out.size()) == 1;
  return bytes_if(ok, std::move(out));
}

Bytes x25519_public(std::string_view secret) {
  const CurveKey key = secret_key(secret);
  std::string out(kKeyBytes, '\0');
  size_t size = out.size();
  const bool ok = key && EVP_PKEY_get_raw_public_key(key.get(), output(out), &size) == 1;
  return bytes_if(ok, std::move(out));
}

Bytes x25519_shared(std::string_view secret, std::string_view point) {
  const CurveKey ours = secret_key(secret);
  const CurveKey theirs(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, input(point), point.size()),
      EVP_PKEY_free);
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> exchange(
      ours && theirs ? EVP_PKEY_CTX_new(ours.get(), nullptr) : nullptr, EVP_PKEY_CTX_free);
  std::string out(kKeyBytes, '\0');
  size_t size = out.size();
  const bool ok = exchange && EVP_PKEY_derive_init(exchange.get()) == 1 &&
                  EVP_PKEY_derive_set_peer(exchange.get(), theirs.get()) == 1 &&
                  EVP_PKEY_derive(exchange.get(), output(out), &size) == 1 &&
                  !same_bytes(out, std::string(kKeyBytes, '\0'));
  return bytes_if(ok, std::move(out));
}

Bytes seal(std::string_view key, Nonce nonce, std::string_view clear) {
  std::string out(clear.size() + kTagBytes, '\0');
  const Cipher cipher = run_cipher(key, nonce, true, clear, out);
  unsigned char* tag = output(out) + clear.size();
  int written = 0;
  const bool ok = cipher && EVP_CipherFinal_ex(cipher.get(), tag, &written) == 1 &&
                  EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1;
  return bytes_if(ok, std::move(out));
}

Bytes unseal(std::string_view key, Nonce nonce, std::string_view sealed) {
  if (sealed.size() < kTagBytes) return std::nullopt;
  std::string out(sealed.size() - kTagBytes, '\0');
  std::string tag(sealed.substr(out.size()));
  const Cipher cipher = run_cipher(key, nonce, false, sealed.substr(0, out.size()), out);
  int written = 0;
  const bool ok =
      cipher &&
      EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag.data()) == 1 &&
      EVP_CipherFinal_ex(cipher.get(), output(out) + out.size(), &written) == 1;
  return bytes_if(ok, std::move(out));
}

bool same_bytes(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace clusterctl::backup::age
