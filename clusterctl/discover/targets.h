// Reads addresses, ranges and subnets as people type them, and writes addresses as ranges.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace clusterctl::discover {

inline constexpr size_t kMaxTargets = 1024;

// Says how a target was written. A machine is expected only where one was named.
enum class Origin { kNamed, kRange, kSubnet };

struct Target {
  std::string user;  // empty: not given
  std::string host;  // an IP address, a host name, or a name from ssh's configuration
  int port = 0;      // 0: not given
  Origin origin = Origin::kNamed;
  std::string name = {}, jump = {}, host_key = {};  // Only an inventory gives these.
};
using Targets = std::vector<Target>;

// Splits at commas and white space outside brackets.
std::vector<std::string> target_words(std::string_view text);
// Reads one word, [USER@]WHERE[:PORT]. Fails with kInvalid "bad_targets" or "too_many_targets".
Result<Targets> parse_target(std::string_view word);
// Appends the targets whose host and port are not in `all` yet. Fails above kMaxTargets.
Status add_targets(Targets& all, const Targets& more);
// Appends the targets of all words in `text`.
Status add_targets_in(Targets& all, std::string_view text);

// Joins neighbours into words that parse_target() reads: 10.0.0.1-10, node[1-3].
std::vector<std::string> address_ranges(const std::vector<std::string>& hosts);
// Returns "user@host:port", without an empty user and without port 0 or 22.
std::string login_text(const std::string& user, const std::string& host, int port);

}  // namespace clusterctl::discover
