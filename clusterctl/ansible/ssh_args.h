// Builds and checks the ssh arguments with which Ansible connects to a host. Pure; any thread.
// Every value from an operator or a machine is validated again here (base/names.h), so that none
// can become an option or a command.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "fleet/node.h"

namespace clusterctl::ansible {

struct Connection {
  std::string id;           // alias under which the host key is kept
  std::string private_key;  // path or empty
  std::string known_hosts;  // path
  const fleet::Ssh* ssh = nullptr;
  std::vector<std::string> other_keys = {};  // ssh offers these after private_key.
};

// Checks the connection settings and reports the first problem. `who` names the node in it.
Status check_connection(std::string_view who, std::string_view addr, std::string_view user,
                        const fleet::Ssh& ssh);
// Returns the options of ssh for a connection whose settings have passed check_connection().
std::vector<std::string> connection_words(const Connection& connection);
// Returns the same as the value of ansible_ssh_common_args.
std::string common_args(const Connection& connection);
// Returns the value of ansible_control_path. Two nodes never share a connection, even if they have
// the same address, and a node that is reached in another way gets a new one.
std::string control_path(const Connection& connection);
// Returns the same as a value of ssh's ControlPath, for the sockets in this folder.
std::string control_path_in(std::string_view folder, const Connection& connection);
// Returns a digest of all that a login depends on. It is empty without a pinned host key, because
// the next run has to learn that key by a login of its own.
std::string login_identity(std::string_view addr, std::string_view user,
                           const Connection& connection);
// Quotes the text so that a POSIX shell and Python's shlex read it as one word.
std::string shell_word(std::string_view text);

}  // namespace clusterctl::ansible
