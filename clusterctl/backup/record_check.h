// Names the function that reads a store as the daemon does at its start.
// The function lives in a higher room, so main() passes it down. Any thread.
#pragma once

#include "backup/age.h"
#include "base/error.h"

namespace clusterctl::store {
class Store;
}

namespace clusterctl::backup {

// It may write to the store, and names the first record that the daemon would refuse. Otherwise
// it returns the key of the policy for backups, which may be empty.
using RecordCheck = Result<AgeLock> (*)(store::Store&);

}  // namespace clusterctl::backup
