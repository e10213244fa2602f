// Creates, lists and revokes join tokens, and builds the command that a new machine runs.
// Single-threaded.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/session.h"

namespace clusterctl::cli {

// `expires` is a duration such as "24h", or empty for the default.
Result<int> create_join_token(Session& session, const std::string& expires,
                              std::optional<int64_t> uses);
Result<int> list_join_tokens(Session& session);
Result<int> revoke_join_tokens(Session& session, const std::vector<std::string>& names);

// Returns the command that a new machine runs to join.
std::string join_line(const std::string& url, const std::string& token);
// Returns the line for a machine that has no clusterctl yet, or "" when the controller offers no
// package. `made` is the daemon's answer with the new token.
std::string install_line(const std::string& url, const Json& made,
                         std::string_view variable = "CLUSTERCTL_JOIN_TOKEN");
// Returns the token that --token gives: itself, or the content of @FILE or of standard input (-).
Result<std::string> read_token_option(const std::string& given);

}  // namespace clusterctl::cli
