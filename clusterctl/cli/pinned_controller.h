// Connects a joining or leaving machine to its controller, trusting only the CA of its join token.
// Such a machine has no API token. Single-threaded.
#pragma once

#include <memory>
#include <string>

#include "cli/session.h"
#include "client/endpoint.h"
#include "client/rest_client.h"

namespace clusterctl::cli {

// Returns a client that accepts only a server whose CA has the fingerprint `ca`.
Result<std::unique_ptr<client::RestClient>> connect_pinned(Session& session,
                                                           const client::Endpoint& endpoint,
                                                           const std::string& ca);

// Sends a POST request and returns the response, which must be a JSON object.
Result<Json> post(client::RestClient& rest, const std::string& path, Json body,
                  client::KeepGoing keep_going = nullptr);

}  // namespace clusterctl::cli
