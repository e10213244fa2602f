// Finds the SSH access that the caller has already: user, agent, configuration and known_hosts.
// It asks the OpenSSH programs instead of reading their files. Any thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "discover/ssh_client.h"

namespace clusterctl::cli {

struct OwnAccess {
  discover::SshClient client;
  std::vector<std::string> as_caller;  // It comes before a command, to undo a sudo. May be empty.
  std::string sudo_user;               // the user whose access is used instead of root's, or empty
};

// Under sudo, ssh runs as the user who has called sudo, unless only root has keys or this is a
// shell of root with its own. `identity` is a private key's file, or empty.
Result<OwnAccess> find_own_access(const std::map<std::string, std::string>& env,
                                  const std::string& identity);

// This is a destination as ssh's configuration resolves it.
struct SshRoute {
  std::string host, user, key_alias, jump, proxy_command;
  int port = 22;
  std::vector<std::string> known_hosts;  // files
};
Result<SshRoute> find_route(const OwnAccess& access, const discover::Destination& to);
// Returns the route's jump host as "user@host:port", or "" unless it has exactly one.
std::string jump_host_of(const OwnAccess& access, const SshRoute& route);

struct RememberedKeys {
  std::set<std::string> trusted, revoked;  // fingerprints
  std::string file, name;                  // where the last of them stands
};
// Looks the route's host up in the caller's known_hosts, and also its address `addr`.
RememberedKeys remembered_keys(const OwnAccess& access, const SshRoute& route,
                               const std::string& addr);

// Returns the IP address of a host name, IPv4 first, or "" if it has none.
std::string address_of_name(const std::string& name);

}  // namespace clusterctl::cli
