// The names, addresses and machine id of the local host. Any thread.
#pragma once

#include <string>
#include <vector>

namespace clusterctl {

// Returns the current interface addresses (without zones), "localhost", and the host name with and
// without its domain. Never fails, but the list may be incomplete.
std::vector<std::string> this_host_names();
// Returns the content of /etc/machine-id, or "" if there is none.
std::string this_machine_id();
// Returns a text that changes with each boot.
std::string this_boot_id();

}  // namespace clusterctl
