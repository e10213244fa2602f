// Reads a copy of a store with the code that a starting daemon uses, for `backup` and `restore`.
// One thread.
#pragma once

#include "store/store.h"

namespace clusterctl::daemon {

// It is a backup::RecordCheck.
Status check_records(store::Store& copy);

}  // namespace clusterctl::daemon
