// Sends an inventory to the daemon and shows the result, for `inventory import`.
// Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/session.h"

namespace clusterctl::cli {

// Calls POST /v1/inventory/import. A mistake in the inventory is a refusal, not a usage error.
Result<Json> send_import(Session& session, const Json& request);

// Prints a note or warning, in a terminal broken at words.
void import_note(Session& session, const std::string& text);

// A terminal gets counts and ranges. Wide and redirected output has a line for each node.
// `source` is the file with the options that choose its rows, as the user would type them.
void show_import(Session& session, const Json& result, const std::vector<std::string>& notes,
                 const std::string& source);

}  // namespace clusterctl::cli
