// The options, waits and advice that the `controller` commands share.
// Single-threaded.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "cli/command.h"
#include "cli/session.h"

namespace clusterctl::cli {

inline constexpr const char* kControllersPath = "/v1/controllers";
inline constexpr int64_t kGroupClientPort = 9008, kGroupPeerPort = 9009;
inline constexpr int kSafeControllers = 3;

// How a controller is known in its group.
struct MemberOptions {
  std::string name, address;
  std::optional<int64_t> client_port, peer_port;

  void declare(Options& o, const std::string& default_address);
  Status check() const;
  // Returns the fields of a request, without those that were not given.
  Json body() const;
};

// Prints a step of a command, unless the output is for a program.
void tell_step(Session& session, const std::string& what);

// Asks for the group until `is_done` accepts the answer, or until the daemon reports a failure. A
// daemon that does not answer is reopening its socket. Fails with "timeout" after `limit`, and with
// "interrupted" after a watched signal.
Result<Json> wait_for_group(Session& session, client::RestClient& rest,
                            std::chrono::milliseconds limit,
                            const std::function<bool(const Json&)>& is_done);

// Returns the entry of a controller, or null.
const Json& controller_named(const Json& group, const std::string& name);
// Returns a warning if the group cannot lose one more controller, else "".
std::string group_warning(const Json& group);

CommandPtr make_controller_join();
CommandPtr make_controller_enable();
CommandPtr make_controller_token();

}  // namespace clusterctl::cli
