#include "base/base64.h"

#include <openssl/evp.h>

#include <algorithm>

namespace clusterctl {
namespace {

unsigned char* as_bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace

std::optional<std::string> base64_decode(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  // OpenSSL would skip blanks at both ends, and read "=" in the middle as zero.
  if (std::ranges::any_of(text, [](char c) { return c <= ' ' || c == '=' || c == '-'; }))
    return std::nullopt;
  std::string padded = std::string(text) + std::string((4 - text.size() % 4) % 4, 'A');
  std::string out(padded.size(), '\0');
  if (EVP_DecodeBlock(as_bytes(out), as_bytes(padded), static_cast<int>(padded.size())) < 0)
    return std::nullopt;
  out.resize(text.size() * 3 / 4);
  return out;
}

std::string base64_encode(std::string_view bytes) {
  std::string out(bytes.size() / 3 * 4 + 5, '\0');
  EVP_EncodeBlock(as_bytes(out), reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  out.resize((bytes.size() * 4 + 2) / 3);
  return out;
}

}  // namespace clusterctl
