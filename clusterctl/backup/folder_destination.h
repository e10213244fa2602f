// The destination that is a folder, usually the mount of a share or of another disk.
// open_destination() makes it. One thread at a time may use an object.
#pragma once

#include <memory>

#include "backup/destination.h"

namespace clusterctl::backup {

std::unique_ptr<Destination> make_folder_destination(DestinationSettings settings);

}  // namespace clusterctl::backup
