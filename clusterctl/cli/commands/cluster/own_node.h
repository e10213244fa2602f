// Asks about the host name and sets the virtual address, for the commands that set a machine up.
// Single-threaded.
#pragma once

#include <string>

#include "cli/session.h"

namespace clusterctl::cli {

// Returns false if the caller does not want a commission to rename this machine to `node`. Without
// a terminal it only warns.
bool allows_rename(Session& session, const std::string& host_name, const std::string& node);

// Checks the value of --vip, which may be empty. `own_addr` is this machine's address.
Status check_vip_option(const std::string& vip, const std::string& own_addr);
// Sets service_vip unless `vip` is empty. Fails with kConflict if the cluster has another one.
Status set_first_vip(client::RestClient& rest, const std::string& vip);

}  // namespace clusterctl::cli
