// The limits and timeouts of the HTTP engine.
#pragma once

#include <algorithm>
#include <chrono>

#include "http/deadlines.h"
#include "http/request_reader.h"

namespace clusterctl::http {

struct EngineOptions {
  RequestLimits limits;
  int workers = 8;  // threads that run handlers
  // At each of the next three limits, the client that holds most gives way (shares.h).
  // This limit is per listener, so TCP clients cannot starve the Unix socket. It excludes streams.
  size_t max_connections = 2000;
  size_t max_streams = 2000;       // in total; further streams get 429
  size_t max_buffered = 64 << 20;  // request bytes in total; further requests get 503
  // The time allowed from the first byte of a request to its last.
  std::chrono::milliseconds request_timeout{30'000};
  std::chrono::milliseconds idle_timeout{60'000};  // between requests
  // A client that reads nothing of its response for this long is disconnected.
  std::chrono::milliseconds write_timeout{30'000};
  // The rest of a refused request is read and discarded for this long, so that the client receives
  // the response.
  std::chrono::milliseconds linger{5'000};
  std::chrono::milliseconds heartbeat{15'000};
  // Running requests get this much real time to finish in stop().
  std::chrono::milliseconds drain{2'000};
  SteadyClock now = [] { return std::chrono::steady_clock::now(); };
};

// Returns the defaults, lowered to fit the available file descriptors. It reserves 256 and divides
// the rest equally among two listeners and the streams.
inline EngineOptions options_for(size_t descriptors) {
  EngineOptions out;
  const size_t each = descriptors > 556 ? (descriptors - 256) / 3 : 100;
  out.max_connections = std::min(out.max_connections, each);
  out.max_streams = std::min(out.max_streams, each);
  return out;
}

}  // namespace clusterctl::http
