// Works out the URL at which other machines reach the controller, for the join command.
// Single-threaded.
#pragma once

#include <string>
#include <utility>

#include "cli/machine/controller_files.h"

namespace clusterctl::cli {

// Splits "https://10.0.0.1:9007" into "10.0.0.1" and 9007.
std::pair<std::string, int> host_and_port(const std::string& url);
// Returns the address at which other machines most likely reach this one, or "" if unknown.
std::string primary_address();
// Returns the URL of the TCP listener on a machine with address `addr`, or "" without a listener.
std::string listener_url(const ControllerSetup& setup, const std::string& addr);
// Returns the external URL of the daemon at `server`, or "" if unknown. For a local daemon, the URL
// comes from its configuration file.
std::string url_for_machines(const std::string& server, const fs::path& config = kDefaultConfig);

}  // namespace clusterctl::cli
