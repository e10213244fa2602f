// Marks on the values of variables, each an object with one reserved key. Pure; any thread.
#pragma once

#include <string_view>

#include "base/json.h"

namespace clusterctl {

// Ansible's JSON puts these around a string that is no template, and around an encrypted one.
inline constexpr const char* kUnsafeMark = "__ansible_unsafe";
inline constexpr const char* kVaultMark = "__ansible_vault";
// The daemon stores a value with this mark as a secret, whatever its variable is called.
inline constexpr const char* kSecretMark = "__clusterctl_secret";

// Returns what the mark holds, or null if `value` does not carry it.
const Json* marked_value(const Json& value, const char* mark);
bool holds_mark(const Json& value, const char* mark);  // at any depth
void remove_marks(Json& value, const char* mark);      // at any depth

// Marks every string that Ansible would evaluate as a template.
void mark_unsafe(Json& value);

// Checks for words such as "password" and "token".
bool name_has_secret_word(std::string_view name);
// Also takes an ending such as that of "db_pass". A role's declaration overrides this.
bool name_suggests_secret(std::string_view name);

// Returns the password of the first "[SCHEME://]USER:PASSWORD@HOST" in the text, or "".
std::string password_in_url(std::string_view text);

}  // namespace clusterctl
