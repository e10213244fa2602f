// Tells whether the disk of a controller's folder is running out of space. Any thread.
#pragma once

#include <string>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::lead {

inline constexpr const char* kFreeSpaceHint =
    "free some space there; clusterctl cluster backups expire and a lower logs.max_bytes help";

// Returns a sentence if less than a tenth and less than 1 GiB is free, or few inodes. Else "".
std::string low_disk(const fs::path& folder);
// Returns a sentence if etcd could not create its log there. Else "".
std::string disk_too_full_for_etcd(const fs::path& folder);
// Fails with kUnavailable "no_space" in that case.
Status check_room_for_etcd(const fs::path& folder);

}  // namespace clusterctl::lead
