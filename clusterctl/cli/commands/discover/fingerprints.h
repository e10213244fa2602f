// Reads a file of host key fingerprints, as editors, spreadsheets and OpenSSH write it. Any thread.
#pragma once

#include <set>
#include <string>

#include "base/error.h"

namespace clusterctl::cli {

// Returns "SHA256:…" for each fingerprint and public key. Apart from comments and the head of a
// table, a line without one is an error, so that the wrong file cannot admit a machine.
Result<std::set<std::string>> read_fingerprints(const std::string& file);

}  // namespace clusterctl::cli
