// Names the function that reads a store as the daemon does at its start.
// The function lives in a higher room, so main() passes it down. Any thread.
#pragma once

#include "base/error.h"

namespace clusterctl::store {
class Store;
}

namespace clusterctl::backup {

// It may write to the store, and names the first record that the daemon would refuse.
using RecordCheck = Status (*)(store::Store&);

}  // namespace clusterctl::backup
