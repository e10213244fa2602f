// Masking of tokens, so that one typed in the wrong place stays out of logs and messages.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace clusterctl {

// Returns the text with every whole or partial token cut off after its prefix ("CCTA-", "CCTJ-").
std::string mask_tokens(std::string_view text);
// Returns a URL path that is safe to show. The path is unescaped first, because a token may be
// escaped. Long runs of hexadecimal digits are masked too, since the daemon's own token is one.
std::string mask_path(std::string_view path);

}  // namespace clusterctl
