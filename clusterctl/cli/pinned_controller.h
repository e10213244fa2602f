// Connects a joining or leaving machine to its controller, trusting only the CA of its join token.
// Such a machine has no API token. Single-threaded.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/session.h"
#include "client/endpoint.h"
#include "client/rest_client.h"

namespace clusterctl::cli {

// Returns a client that accepts only a server whose CA has the fingerprint `ca`. Several
// endpoints are the controllers of one group.
Result<std::unique_ptr<client::RestClient>> connect_pinned(
    Session& session, const std::vector<client::Endpoint>& endpoints, const std::string& ca);
inline Result<std::unique_ptr<client::RestClient>> connect_pinned(Session& session,
                                                                  const client::Endpoint& endpoint,
                                                                  const std::string& ca) {
  return connect_pinned(session, std::vector{endpoint}, ca);
}

// Sends a POST request and returns the response, which must be a JSON object.
Result<Json> post(client::RestClient& rest, const std::string& path, Json body,
                  client::KeepGoing keep_going = nullptr);

}  // namespace clusterctl::cli
