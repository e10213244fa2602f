// Validates the names, addresses, SSH settings and variables of nodes, wherever they are entered.
// The rules are those of base/names.h. Pure; any thread.
//
// A failed check returns an Error (usually kInvalid, "bad_…") that shows the value, what is allowed
// and, if possible, a fix.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/json.h"
#include "base/names.h"

namespace clusterctl::fleet {

inline constexpr size_t kMaxNodeVarsBytes = 256 << 10;
inline constexpr size_t kMaxRequestVarsBytes =
    384 << 10;  // a job record has to fit one value of the store
inline constexpr int kMaxVarsDepth = 16;
inline constexpr size_t kMaxListItems = 64;

Status check_name(std::string_view name);
Status check_word(std::string_view word, std::string_view what);
Status check_addr(std::string_view addr, std::string_view what = "addr");
Status check_label(std::string_view key, std::string_view value);
Status check_version(std::string_view service, const Json& value);
Status check_ssh_user(std::string_view user);
Status check_ssh_port(int64_t port);
Status check_ssh_jump(std::string_view jump);
Status check_ssh_extra_args(const std::vector<std::string>& args);
// Returns the key as it is stored: "type base64", without a trailing comment.
Result<std::string> check_host_key(std::string_view key);

// Checks for an object with identifiers as keys, valid UTF-8, and limited size and depth. The
// ansible room checks for reserved names.
Status check_vars(const Json& vars, std::string_view what, size_t max_bytes);

// Quotes untrusted text for a message, reduced to one line of at most 60 bytes.
std::string shown(std::string_view text);

// Returns true if swarm allows this name for a service.
bool is_workload_name(std::string_view name);

}  // namespace clusterctl::fleet
