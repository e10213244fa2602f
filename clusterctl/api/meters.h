// Measurements of the daemon itself for /metrics: requests, connections and store commits.
// Any thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <tuple>

#include "api/http_types.h"
#include "base/annotations.h"
#include "base/histogram.h"

namespace clusterctl::api {

// Request durations by method, route and status class. Paths and methods that a client invents
// never become labels, so the number of series is bounded.
class RequestTimes {
 public:
  using Key = std::tuple<std::string, std::string, std::string>;  // GET, /v1/nodes/{n}, 2xx

  void add(const Request& request, int status, std::chrono::duration<double> took) EXCLUDES(mutex_);
  std::map<Key, Histogram> read() const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::map<Key, Histogram> times_ GUARDED_BY(mutex_);
};

struct StoreNumbers {
  Histogram commits;    // durations of successful commits
  uint64_t failed = 0;  // number of failed commits
};

struct EngineNumbers {
  size_t unix_connections = 0, tcp_connections = 0;  // streams are not included
  size_t followers = 0, max_followers = 0;
};

// One thread fills this in before the first request. After that only `requests` changes.
struct Meters {
  RequestTimes requests;
  std::function<EngineNumbers()> engine;  // null: not known
  std::function<StoreNumbers()> store;    // null: not known
};

}  // namespace clusterctl::api
