// Explains errors caused by a version mismatch between the client and the daemon.
// Single-threaded.
#pragma once

#include <string>

#include "client/rest_client.h"

namespace clusterctl::cli {

inline constexpr int64_t kApi = 1;  // the API version of this client

struct Session;
// Describes this program with the fields of /v1/version.
Json client_version(const Session& session);
// Returns "0.1.0 (package 0.1.0+20261228.105652+deb12, commit 0e5f9b48c1d2)".
std::string version_with_build(const Json& program);

// If `error` suggests another daemon version or a server that is not clusterctl, queries the
// server's version and adds the finding to the hint.
void explain_version(client::RestClient& rest, const std::string& version, Error& error);

}  // namespace clusterctl::cli
