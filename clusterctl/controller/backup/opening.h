// These functions decrypt and read an archive, for a check or a restore.
// They take long, so the caller must not hold an Edit. Any thread.
#pragma once

#include "backup/age.h"
#include "controller/state/core.h"
#include "fleet/backup/backups.h"

namespace clusterctl::controller {

// Returns the keys in `vars`, which may be references to secrets, or else those in the globals.
Result<backup::AgeKeys> backup_keys(const State& state, const Json& vars);

// Returns the recipients of the policy, or else the passphrase of backup_keys(). It may be empty.
Result<backup::AgeLock> lock_for(const State& state, const Json& vars);

// Returns what copies are encrypted with, and fails if there is no key.
Result<backup::AgeLock> lock_of_policy(const State& state);

// Compares the file with the digest in its record, if it has one, and returns the file's digest.
Result<std::string> check_backup_file(const Core& core, const fleet::Backup& backup);

// Checks the content and returns the manifest. The files go to `folder` unless that is empty.
// Damage has the reason "backup_damaged". A sealed archive needs no `keys`.
Result<Json> open_backup(const Core& core, const fleet::Backup& backup, const backup::AgeKeys& keys,
                         const fs::path& folder);

}  // namespace clusterctl::controller
