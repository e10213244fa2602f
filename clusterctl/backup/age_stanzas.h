// Wraps the key of an age file for its recipients or its passphrase, and unwraps it. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "backup/age.h"
#include "backup/age_header.h"

namespace clusterctl::backup::age {

// Returns the whole header of a new file.
Result<std::string> wrap_file_key(std::string_view file_key, const AgeLock& lock);

bool has_passphrase(const Header& header);

// Returns the file key, after it has checked the header's MAC. Errors call the file `name`.
Result<std::string> unwrap_file_key(const Header& header, const AgeKeys& keys,
                                    std::string_view name);

std::unexpected<Error> crypto_failed();

}  // namespace clusterctl::backup::age
