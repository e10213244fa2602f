// Conversion of one host's inventory variables to a node spec. Internal to this room.
#pragma once

#include <array>
#include <string>

#include "inventory/findings.h"
#include "inventory/values.h"

namespace clusterctl::inventory {

// A connection setting with two names. In Ansible the old one wins, wherever it is set.
struct ConnectionNames {
  const char *name, *old_name;
};
inline constexpr ConnectionNames kAddressNames{"ansible_host", "ansible_ssh_host"};
inline constexpr ConnectionNames kPortNames{"ansible_port", "ansible_ssh_port"};
inline constexpr ConnectionNames kUserNames{"ansible_user", "ansible_ssh_user"};
inline constexpr std::array kConnectionNames{kAddressNames, kPortNames, kUserNames};

// Recognises the variables that become fields of the spec.
bool is_spec_variable(const std::string& name);
// Recognises the other variables of Ansible and of the controller, which no node gets.
bool is_left_out(const std::string& name);

// Builds the spec of the node called `name`, without its host group.
Json host_spec(const std::string& name, const Values& values, const HostValues& host,
               Findings& findings);

// Returns `vars` without the two kinds above. `host` is empty for the globals.
Json plain_vars(const Json& vars, const std::string& host, Findings& findings);

// Returns the node's name for a host of the inventory, which ssh lets be written as user@host.
std::string node_name_of(const std::string& host);

}  // namespace clusterctl::inventory
