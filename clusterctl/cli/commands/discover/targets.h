// Reads the targets of `discover` from its arguments and files. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/commands/apply/inventory_source.h"
#include "cli/session.h"
#include "discover/targets.h"

namespace clusterctl::cli {

// A word that names a file counts as one of `files`. A file is a list with one target a line, or
// anything that read_inventory_source() reads; "-" is a list on standard input.
Result<discover::Targets> read_targets(Session& session, const std::vector<std::string>& words,
                                       std::vector<std::string> files,
                                       const ReadingOptions& reading);

}  // namespace clusterctl::cli
