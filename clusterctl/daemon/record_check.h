// Reads a copy of a store with the code that a starting daemon uses, for `backup` and `restore`.
// One thread.
#pragma once

#include "backup/age.h"
#include "store/store.h"

namespace clusterctl::daemon {

// It is a backup::RecordCheck.
Result<backup::AgeLock> check_records(store::Store& copy);

}  // namespace clusterctl::daemon
