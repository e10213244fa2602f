// An archive of the cluster's data holds a manifest, a folder for each service, and SHA256SUMS.
// These functions stream, so a file may be larger than the memory. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "backup/age.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/json.h"

namespace clusterctl::backup {

inline constexpr const char* kClusterManifest = "manifest.json";  // the first member

// Writes the new file `archive`, encrypted unless `lock` is empty. `members` are the names of files
// below `folder`.
Status pack_cluster_archive(const fs::path& archive, const Json& manifest, const fs::path& folder,
                            const std::vector<std::string>& members, Time now, const AgeLock& lock);

// Reads only the first member.
Result<Json> read_cluster_manifest(const fs::path& archive, const AgeKeys& keys = {});

// Compares all members with their digests and returns the manifest. Unless `folder` is empty, it
// writes them there, and the caller removes them after a failure. Damage has the reason "damaged".
Result<Json> unpack_cluster_archive(const fs::path& archive, const AgeKeys& keys,
                                    const fs::path& folder);

Result<std::string> sha256_of_file(const fs::path& file);

}  // namespace clusterctl::backup
