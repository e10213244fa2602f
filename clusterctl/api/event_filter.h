// Chooses events by the query parameters `type`, `node` and `job`.
// Immutable; any thread.
#pragma once

#include <set>
#include <string>

#include "api/http_types.h"
#include "controller/controller.h"
#include "controller/state/event_log.h"

namespace clusterctl::api {

class EventFilter {
 public:
  // Refuses a value that can match nothing, so that a mistake does not look like a quiet fleet.
  static Result<EventFilter> read(const Request& request, controller::Controller& controller);

  bool empty() const { return types_.empty() && nodes_.empty() && job_.empty(); }
  // Works like EventLog::since(), but returns only the chosen events.
  controller::EventLog::Page page(const controller::EventLog& log, uint64_t since,
                                  size_t limit) const;
  // Returns the number after which the last `count` chosen events come.
  uint64_t before_last(const controller::EventLog& log, size_t count) const;

 private:
  bool matches(const controller::Event& event) const;

  std::set<std::string> types_, nodes_;
  std::string job_;
};

}  // namespace clusterctl::api
