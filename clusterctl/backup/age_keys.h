// Reads age's keys and passphrases from the text that users bring. Pure; any thread.
// A file may have any encoding and line ends that base/text_file.h reads. Errors call it `name`,
// and never repeat a text that could be a secret.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace clusterctl::backup::age {

// Returns the 32 bytes of "age1…". Fails with kInvalid "bad_recipient".
Result<std::string> parse_recipient(std::string_view text);

// Each returns the text of a key, from the 32 bytes of the secret one.
std::string identity_text(std::string_view secret);
std::string recipient_text(std::string_view secret);

// Both files have one key a line, with blank lines and comments, and at least one key.
// This returns the recipients as text.
Result<std::vector<std::string>> parse_recipients_file(std::string_view bytes,
                                                       std::string_view name);
// This returns the 32 bytes of each "AGE-SECRET-KEY-1…". Fails with kInvalid "bad_identity".
Result<std::vector<std::string>> parse_identity_file(std::string_view bytes, std::string_view name);

// Returns the file's only line. Spaces belong to the passphrase, and line ends do not.
Result<std::string> parse_passphrase_file(std::string_view bytes, std::string_view name);

}  // namespace clusterctl::backup::age
