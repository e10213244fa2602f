// Finds the backups of one controller at a destination, for a restore. One thread.
#pragma once

#include <string>
#include <vector>

#include "backup/destination.h"

namespace clusterctl::backup {

struct StoredBackups {
  std::string folder;            // empty, or with a slash at the end
  std::vector<std::string> ids;  // the newest first; there is at least one
  Listing listing;
};

// Says whether a destination holds the cluster's data for one backup of the controller.
struct StoredData {
  std::string state;  // "present", "missing", "none", or "unknown" for a set without an index
  std::vector<std::string> ids = {};
};
StoredData stored_data_of(Destination& there, const StoredBackups& stored, const std::string& id);

// Looks at the top of the destination, and else in its folders. It refuses to choose between two
// clusters. Errors call the destination `url`.
Result<StoredBackups> find_stored_backups(Destination& there, const std::string& url);

// Returns the id that `ref` is a prefix of, or the newest one for "" and "latest".
Result<std::string> choose_stored_backup(const StoredBackups& stored, const std::string& ref);

}  // namespace clusterctl::backup
