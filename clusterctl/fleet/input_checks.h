// Checks names, addresses, ssh settings and variables of a node at every entry, by the rules of
// base/names.h. Pure, any thread.
//
// Each check answers with an Error (kInvalid, reason "bad_…") that shows the value, what is allowed
// and, where it can, a fix.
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
// "type base64", a comment behind it is dropped; the result is what to store.
Result<std::string> check_host_key(std::string_view key);

// Variables: an object whose names are identifiers, with bounded size and depth and valid UTF-8.
// Which names are reserved is the business of the ansible room.
Status check_vars(const Json& vars, std::string_view what, size_t max_bytes);

// A text of others inside one of our lines: one line, at most 60 bytes, in quotes.
std::string shown(std::string_view text);

}  // namespace clusterctl::fleet
