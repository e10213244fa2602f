// The index of a set is a small file in clear text that says which archives belong together.
// A restore does not depend on it, and earlier releases wrote none. Any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "backup/destination.h"

namespace clusterctl::backup {

struct SetIndex {
  std::string id, cluster_id, writer;
  std::vector<std::string> cluster_backups;
  std::map<std::string, std::string> services;  // the id of each one's backup
  std::map<std::string, std::string> sha256;    // by the id of the set or of a backup
};

std::string index_file_of(const std::string& id);
std::string set_index_text(const SetIndex& index);

// Returns nothing if the listing has no index of the set, or if that is damaged. `folder` is empty,
// or has a slash at the end.
Result<std::optional<SetIndex>> read_set_index(Destination& there, const std::string& folder,
                                               const Listing& listing, const std::string& id);

// Returns the ids of the files that have this ending, the newest first.
std::vector<std::string> ids_in(const Listing& listing, std::string_view ending);

}  // namespace clusterctl::backup
