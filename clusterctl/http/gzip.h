// Compresses the body of an answer.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterctl::http {

// `text` in the gzip format. Nothing if zlib has no memory for it or the text is 4 GiB or longer:
// then it is sent as it is.
std::optional<std::string> gzip(std::string_view text);

}  // namespace clusterctl::http
