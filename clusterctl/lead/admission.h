// How controllers join a group and leave it. The leader calls these functions, from any thread.
#pragma once

#include <chrono>
#include <string>

#include "base/clock.h"
#include "lead/group.h"

namespace clusterctl::lead {

inline constexpr size_t kMaxControllers = 5;

// Lists the first controller in its new etcd.
Status enter_founder(Group& group);

// Returns a token that admits two controllers. etcd keeps only its digest.
Result<std::string> make_token(Group& group, Time now, std::chrono::seconds ttl);
Error wrong_token_error();
// Fails with kUnauthenticated "wrong_token" unless the token is valid.
Status check_token(Group& group, const std::string& token, Time now);
// Adds the controller as a learner, and returns the invitation for install_member(). It may be
// repeated until that controller has started.
Result<Json> admit(Group& group, const std::string& token, MemberAddress contact, Time now);

// Refuses to remove the leader, or a controller without which the majority would be lost.
Status remove_controller(Group& group, const std::string& name);

}  // namespace clusterctl::lead
