// Keeps the cluster's archives unreadable, also while the operator has set no key.
// docs/dev/decisions/security.md says how. Any thread; those that may commit must hold no Edit.
#pragma once

#include <set>
#include <string>

#include "backup/age.h"
#include "controller/state/core.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

inline constexpr std::string_view kSealedEnding = ".tar.sealed";

// Returns the identities that open sealed archives.
backup::AgeKeys sealing_identities(const Core& core);

// Returns the lock for a new file of `backup`, which is `of_operator` unless that is empty, and
// gives the record its file's name and its flags. Only a store that is not sealed leads to no lock.
Result<backup::AgeLock> lock_archive(Core& core, backup::AgeLock of_operator,
                                     fleet::Backup& backup);

// Sets the digests of the record from its new file.
Status take_digests(const Core& core, const fs::path& file, fleet::Backup& backup);

// Seals or encrypts one archive that has less protection than a new one would get. An archive with
// which that fails is added to `failed`, and is not tried again. Returns false if none was due.
bool protect_older_archive(Core& core, std::set<std::string>& failed);

}  // namespace clusterctl::controller
