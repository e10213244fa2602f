// The validation rules for names, addresses and logins that all rooms share.
// Texts reported by machines reach Ansible and ssh, so nothing that passes these checks can be an
// option, a template or a second line. Host keys are in base/ssh_key.h. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterctl {

bool is_name(std::string_view text);        // ^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$
bool is_word(std::string_view text);        // the same with `_`: groups, capabilities, services
bool is_label_key(std::string_view text);   // the same with `/` and upper case
bool is_identifier(std::string_view text);  // a variable name
bool is_version(std::string_view text);     // letters, digits and . + : ~ _ -
bool is_user(std::string_view text);        // letters, digits and _ . -

bool is_ip(std::string_view text);         // IPv4 or IPv6 without zone
bool is_host_name(std::string_view text);  // RFC 1123, not a malformed IPv4 address
bool is_addr(std::string_view text);       // the address of one machine, or a host name
// Describes an IP address that cannot belong to one machine, e.g. "a multicast address". Returns ""
// for any other text.
std::string_view non_unicast_kind(std::string_view addr);
// Checks for 127.0.0.0/8, ::1 and the names that always mean this machine. Resolves no names.
bool is_loopback(std::string_view addr);

// Returns the canonical form for comparisons: IPv6 shortened, names in lower case.
std::string canonical_addr(std::string_view addr);
bool same_addr(std::string_view a, std::string_view b);

std::optional<int> port_number(std::string_view text);  // 1 to 65535

// A parsed "user@host:port". User and port are optional; an IPv6 address is written in [].
struct Login {
  std::string user, host;
  int port = 0;  // 0: not given
};
std::optional<Login> read_login(std::string_view text);

}  // namespace clusterctl
