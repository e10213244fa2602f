// Encrypts a file that exists, without putting clear text on a disk. Any thread.
#pragma once

#include <cstdint>
#include <string>

#include "backup/age.h"

namespace clusterctl::backup {

struct FileDigest {
  uint64_t bytes = 0;
  std::string sha256;
};

// Returns the size and digest of the clear text of `file`, which `keys` open if it is encrypted.
Result<FileDigest> digest_of_content(const fs::path& file, const AgeKeys& keys);

// Writes that text to the new file `to`, with mode 0600. The caller removes it after a failure.
Status write_encrypted_copy(const fs::path& file, const AgeKeys& keys, const fs::path& to,
                            const AgeLock& lock);

}  // namespace clusterctl::backup
