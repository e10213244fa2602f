// Base64 encoding and decoding (RFC 4648, section 4). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterctl {

// Returns nullopt if the text holds anything but base64 digits and trailing "=".
std::optional<std::string> base64_decode(std::string_view text);
// Encodes without "=" padding.
std::string base64_encode(std::string_view bytes);

}  // namespace clusterctl
