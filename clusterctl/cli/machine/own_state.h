// Reads what a bug report tells about this machine: its system and the daemon's journal.
// Single-threaded.
#pragma once

#include <string>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"

namespace clusterctl::cli {

// Describes the system, its load and memory, and the disk of `state_dir`. What cannot be read is
// left out.
Json describe_system(const fs::path& state_dir);
// Returns the last lines of the journal of the daemon and of the controllers' etcd.
Result<std::string> read_own_journal(int lines);

}  // namespace clusterctl::cli
