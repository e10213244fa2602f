// These functions recognise control characters and line breaks, including Unicode ones.
// They are pure, and any thread may use them.
#pragma once

#include <cstddef>
#include <string_view>

namespace clusterctl {

// Returns the number of bytes of the control character with which the text begins, or 0.
size_t control_length(std::string_view text);
// The text need not be UTF-8, so this suits the names of files.
bool has_control_character(std::string_view text);

}  // namespace clusterctl
