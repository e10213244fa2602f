// Takes the client's address from X-Forwarded-For, if a trusted proxy has sent the request.
// Any thread.
#pragma once

#include <string>
#include <vector>

#include "http/application.h"

namespace clusterctl::api {

// Fails unless each entry is an IP address or a subnet.
Status check_trusted_proxies(const std::vector<std::string>& proxies);

// Returns an application that puts the client into Request::peer, and then calls `next`.
http::Application behind_proxies(http::Application next, const std::vector<std::string>& proxies);

}  // namespace clusterctl::api
