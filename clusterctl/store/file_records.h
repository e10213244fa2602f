// Files as records below files/. Any thread, but only one writer of a store at a time.
// A file is the record files/all/NAME. A large one has its content below files/pieces/.
#pragma once

#include <map>
#include <string>

#include "store/store.h"

namespace clusterctl::store {

struct StoredFile {
  std::string content;
  mode_t mode = 0600;
  bool operator==(const StoredFile&) const = default;
};
using StoredFiles = std::map<std::string, StoredFile>;  // by name

// No name that this returns can leave its folder.
Result<StoredFiles> load_files(Store& store);
// Writes the difference. The files change in one commit if they fit into it.
Status store_files(Store& store, const StoredFiles& before, const StoredFiles& after);

}  // namespace clusterctl::store
