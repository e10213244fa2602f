#include "backup/content_md5.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/md5.h>

#include <array>
#include <memory>

#include "backup/archive.h"
#include "base/base64.h"

namespace clusterctl::backup {

std::string content_md5(const fs::path& file) {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> md5(EVP_MD_CTX_new(),
                                                                    EVP_MD_CTX_free);
  const auto add = [&](std::string_view piece) {
    EVP_DigestUpdate(md5.get(), piece.data(), piece.size());
    return Status();
  };
  std::array<unsigned char, MD5_DIGEST_LENGTH> digest{};
  if (md5 && EVP_DigestInit_ex(md5.get(), EVP_md5(), nullptr) == 1 && read_in_pieces(file, add) &&
      EVP_DigestFinal_ex(md5.get(), digest.data(), nullptr) == 1)
    return base64_encode(std::string(digest.begin(), digest.end())) + "==";
  ERR_clear_error();  // The error would be blamed on this thread's next TLS call.
  return "";
}

}  // namespace clusterctl::backup
