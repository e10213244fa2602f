// Computes the checksum that an S3 bucket with Object Lock demands of each upload. Any thread.
#pragma once

#include <string>

#include "base/files.h"

namespace clusterctl::backup {

// Returns the value of the header Content-MD5, or "" if the file cannot be read or the system
// forbids MD5.
std::string content_md5(const fs::path& file);

}  // namespace clusterctl::backup
