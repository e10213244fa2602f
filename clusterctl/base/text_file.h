// Converts a text file, as editors and spreadsheets save it, to UTF-8 with line feeds.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace clusterctl {

struct DecodedText {
  std::string text;           // valid UTF-8 without a byte-order mark; lines end with \n
  std::string_view encoding;  // such as "UTF-8", "UTF-16" or "Windows-1252"
};

// Bytes that are no Unicode are taken for Windows-1252, which includes Latin-1. Fails with kInvalid
// "not_text" and names `file_name`.
Result<DecodedText> decode_text(std::string_view bytes, std::string_view file_name);

// Works like decode_text() for settings and variables, where a guessed encoding could spoil a
// password. It fails with "not_utf8" and names the line, unless only comments are not Unicode.
Result<std::string> decode_settings(std::string_view bytes, std::string_view file_name);

}  // namespace clusterctl
