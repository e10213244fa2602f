// Works out the URL at which other machines reach the controller, for the join command.
// Single-threaded.
#pragma once

#include <string>

#include "cli/machine/controller_files.h"

namespace clusterctl::cli {

// Returns the address at which other machines most likely reach this one, or "" if unknown.
std::string primary_address();
// Returns the URL of the TCP listener on a machine with address `addr`, or "" without a listener.
std::string listener_url(const ControllerSetup& setup, const std::string& addr);
// Returns the external URL of the daemon at `server`, or "" if unknown. For a local daemon, the URL
// comes from its configuration file.
std::string url_for_machines(const std::string& server, const fs::path& config = kDefaultConfig);

}  // namespace clusterctl::cli
