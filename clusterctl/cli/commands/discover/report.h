// Runs a discovery in the daemon, and tells its result and the command that follows it.
// Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "cli/session.h"

namespace clusterctl::cli {

// Sends the body of POST /v1/discoveries, and returns the discovery when it has ended.
Result<Json> run_discovery(Session& session, const Json& request);

// Returns the addresses as ranges, in one line.
std::string addresses_text(const std::vector<std::string>& addresses);
// Prints the failed rows of a discovery to standard error, each cause once.
void print_failures(Session& session, const Json& machines, const std::string& label);
// Prints a table of the nodes of the other rows, and what is to be said about them.
Status print_found(Session& session, const Json& machines);
// Prints the command that accepts or commissions the nodes of these rows, if they need one.
Status print_next_command(Session& session, const Json& machines);

}  // namespace clusterctl::cli
