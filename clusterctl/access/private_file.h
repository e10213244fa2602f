// A reader for key files that checks their owner and permissions. Any thread.
#pragma once

#include <string>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::access {

// Reads a file that only the daemon's user (or root) can read or change. Fails otherwise with
// kInvalid "bad_mode" and a remedy, or with kNotFound if the file is missing.
Result<std::string> read_private_file(const fs::path& path);

}  // namespace clusterctl::access
