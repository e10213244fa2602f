// Sends a test message past the queues, and waits for the answers. Any thread.
#pragma once

#include <functional>

#include "notify/posts.h"

namespace clusterctl::notify {

// Tries the receiver with this name once, or all if it is empty. Returns {"results": [...]}
// (openapi.json). The transport must be the caller's own.
Result<Json> send_test(std::vector<Receiver> receivers, const std::string& name, const Json& told,
                       Transport& transport, Time now, const std::function<bool()>& is_stopping);

}  // namespace clusterctl::notify
