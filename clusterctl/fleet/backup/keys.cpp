#include "fleet/backup/keys.h"

#include <algorithm>

#include "base/digest.h"
#include "base/strings.h"

namespace clusterctl::fleet {

std::string present_backup_key(const Snapshot& snapshot) {
  std::vector<std::string> parts = backups_of(snapshot).policy.recipients;
  // The variable holds the reference to a secret, which changes with its value.
  if (parts.empty() && snapshot.globals.contains(kBackupPassphrase))
    parts = {dump_json(snapshot.globals[kBackupPassphrase])};
  std::ranges::sort(parts);
  return parts.empty() ? "" : sha256_hex(join(parts, " ")).substr(0, 16);
}

bool has_former_key(const Backup& backup, const std::string& present, const BackupPolicy& policy) {
  // A job may have its own passphrase, but one key must open all files of a set.
  return !present.empty() && !backup.key.empty() && backup.key != present &&
         (backup.key != kOtherKey || policy.controller);
}

}  // namespace clusterctl::fleet
