// Parses and writes the text header of an age file. Pure; any thread.
// The parser takes any bytes, and accepts only the one spelling that the writer would produce.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace clusterctl::backup::age {

// The limit leaves room for some 650 recipients, and bounds the keys that a reader must try.
inline constexpr size_t kMaxHeaderBytes = 64 << 10;

// A stanza holds the file's key, wrapped for one recipient. Its first argument is its type.
struct Stanza {
  std::vector<std::string> arguments;
  std::string body;
  bool operator==(const Stanza&) const = default;
};

struct Header {
  std::vector<Stanza> stanzas;
  std::string mac;
  size_t size = 0;  // the payload begins at this offset
};

// Returns true if a file that begins with these bytes is meant to be an age file.
bool looks_encrypted(std::string_view start);

// `start` holds the first bytes of the file, which errors call `name`. Fails with kRefused and
// "foreign_file" or "damaged".
Result<Header> parse_header(std::string_view start, std::string_view name);

// Returns the part of a header that its MAC covers.
std::string header_before_mac(const std::vector<Stanza>& stanzas);
std::string header_text(const std::vector<Stanza>& stanzas, std::string_view mac);

// Decodes base64 that has no padding and no stray bits.
std::optional<std::string> canonical_base64(std::string_view text);

std::unexpected<Error> damaged_file(std::string_view name, std::string_view why);

}  // namespace clusterctl::backup::age
