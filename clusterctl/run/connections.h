// The SSH connections that the runs of one job share, through the sockets in its control folder.
// The daemon and each running shim hold that folder. The connections end when nobody does, so they
// cannot outlive a daemon's last run. Any thread and any process.
#pragma once

#include <sys/types.h>

#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::run {

// Returns an unused path. It is short, because the path of a socket holds at most 107 bytes.
fs::path new_control_dir();

// Creates the folder if it is missing. It counts as held until the descriptor is closed.
Result<Fd> hold_control_dir(const fs::path& dir);

// Ends the connections and removes their folder, unless it is held. Returns false if it is held.
bool end_unless_held(const fs::path& dir);

// Ends the connections to these nodes. The name of a socket begins with its node's id and a dot.
void end_connections(const fs::path& dir, const std::set<std::string>& node_ids);

// Returns the ids of the nodes that have a socket in the folder.
std::set<std::string> connected_nodes(const fs::path& dir);

// Leaves out the ssh masters of this folder, and the programs through which they reach a jump host.
std::vector<pid_t> without_connections(std::vector<pid_t> processes, const fs::path& dir);

}  // namespace clusterctl::run
