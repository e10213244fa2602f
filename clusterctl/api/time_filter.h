// Reads the query parameters `since` and `until` of a list.
// Pure; any thread.
#pragma once

#include <optional>

#include "api/http_types.h"

namespace clusterctl::api {

struct TimeFilter {
  std::optional<Time> since, until;

  // Each is a time, a day, or a duration that ends now.
  static Result<TimeFilter> read(const Request& request, Time now);
  bool matches(Time time) const { return (!since || time >= *since) && (!until || time <= *until); }
};

}  // namespace clusterctl::api
