// Names on whose behalf an Edit is opened: a person, or a part of the daemon.
#pragma once

#include <string>
#include <utility>

#include "access/rights.h"
#include "access/role.h"

namespace clusterctl::controller {

// The audit's facts about a request. Members that do not apply are empty.
struct Trace {
  static constexpr const char* kSocket = "socket";

  std::string login = {};    // the user behind a caller of the Unix socket, also under sudo
  std::string token = {};    // the id of a named token, which is never used again
  std::string role = {};     // its roles and scope at that time
  std::string from = {};     // an address, or kSocket
  std::string request = {};  // the id that the daemon's log and X-Request-Id have
  std::string route = {};    // "DELETE /v1/nodes/{n}"
};

class Caller {
 public:
  // Somebody outside the daemon, such as "uid:1000", "token:ci" or a machine that joins. The name
  // appears in the nodes' history and in revisions, and the reason in the history.
  static Caller person(std::string name, std::string reason = "", Trace trace = {},
                       access::Grant grant = {}) {
    Caller out(std::move(name), true);
    out.reason_ = std::move(reason);
    out.trace_ = std::move(trace);
    out.grant_ = std::move(grant);
    return out;
  }
  // A part such as "scheduler". History and revisions do not show it; a part that acts for a job's
  // initiator sets Change::by itself.
  static Caller daemon(std::string part) { return {std::move(part), false}; }

  const std::string& name() const { return name_; }
  const std::string& reason() const { return reason_; }
  bool is_person() const { return is_person_; }
  const Trace& trace() const { return trace_; }
  const access::Grant& grant() const { return grant_; }
  // See access::check_right().
  Status need(access::Right right, std::string_view because = "") const {
    return access::check_right(name_, grant_, right, because);
  }

 private:
  Caller(std::string name, bool is_person) : name_(std::move(name)), is_person_(is_person) {}

  std::string name_, reason_;
  bool is_person_;
  Trace trace_;
  access::Grant grant_;
};

}  // namespace clusterctl::controller
