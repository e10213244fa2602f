// Checks for a client whether a backup would come back from the destination.
// It takes long and opens its own Edit. Any thread.
#pragma once

#include <string>

#include "controller/state/core.h"

namespace clusterctl::controller {

struct CheckedCopy {
  std::string state;  // "none", "ok", "replaced", "damaged" or "unread"
  std::string problem = {};
  std::string set = {};
};

// Reads the newest set that holds the backup `id`, and replaces bad copies of good files.
CheckedCopy check_copy(Core& core, const std::string& id);

}  // namespace clusterctl::controller
