// Explains errors caused by a version mismatch between the client and the daemon.
// Single-threaded.
#pragma once

#include <string>

#include "client/rest_client.h"

namespace clusterctl::cli {

inline constexpr int64_t kApi = 1;  // the API version of this client

// If `error` suggests another daemon version or a server that is not clusterctl, queries the
// server's version and adds the finding to the hint.
void explain_version(client::RestClient& rest, const std::string& version, Error& error);

}  // namespace clusterctl::cli
