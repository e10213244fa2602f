// Compresses response bodies with gzip.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterctl::http {

// Returns nullopt if zlib runs out of memory or `text` is 4 GiB or longer. The caller then sends it
// uncompressed.
std::optional<std::string> gzip(std::string_view text);

}  // namespace clusterctl::http
