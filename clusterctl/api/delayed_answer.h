// A JSON response that is held back until something has happened, for the query parameter `wait`.
// It is a stream, so it occupies no worker. The two functions run under the lock of all streams.
#pragma once

#include <chrono>
#include <functional>

#include "api/http_types.h"
#include "controller/state/event_log.h"

namespace clusterctl::api {

// Returns how long the request wants to wait: 0 if not at all, and a day for "wait" or "wait=true".
Result<std::chrono::milliseconds> wanted_wait(const Request& request);

// Sends render() once is_ready(), which is asked after each event, or when the time is over.
Response delayed_answer(controller::EventLog& events, std::chrono::milliseconds limit,
                        std::function<bool()> is_ready, std::function<Json()> render);

}  // namespace clusterctl::api
