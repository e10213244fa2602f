// Answers requests on the Unix socket of a controller that does not lead. Any thread.
#pragma once

#include <string>

#include "api/auth.h"
#include "api/http_types.h"
#include "base/files.h"

namespace clusterctl::api {

struct StandbyFacts {
  std::string self;
  std::string leader;       // empty while nobody leads
  std::string leader_url;   // empty until it is known
  std::string fingerprint;  // of the API's authority
  bool majority = true;
  std::string secret;                             // the group's
  std::string etcd_trouble = {}, etcd_hint = {};  // why its own etcd does not run, if that is known
};

// Checks the caller as the socket always does, and answers 503 "no_majority" or "not_leader". If
// another controller leads, the latter has the member "leader": {name, url, fingerprint, pass}.
// The pass is timed by the clock of `auth`, or by the system's if that has none.
Response answer_as_standby(const Request& request, const Auth& auth, const StandbyFacts& facts);

// Creates or removes the mark of base/group_mark.h. Call it whenever the socket is opened.
Status mark_socket(const fs::path& socket, bool in_group);

}  // namespace clusterctl::api
