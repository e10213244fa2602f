// Builds the ssh command of a quick look, with the connection settings that Ansible would use.
// Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/process.h"
#include "fleet/node.h"
#include "look/settings.h"

namespace clusterctl::look {

struct Login {
  std::string default_user, private_key;
  std::string python;                        // the operator's ansible_python_interpreter, or empty
  std::vector<std::string> other_keys = {};  // ssh offers these after private_key.
  fs::path sockets = {};  // ssh uses the node's connection in this folder, if there is one.
};

// Returns ansible::login_identity() for this node.
std::string identity_of(const fleet::Node& node, const Login& login);

// It also writes the node's pinned host key below Settings::known_hosts, unless it is there.
Result<ProcessSpec> ssh_command(const fleet::Node& node, const Login& login,
                                const Settings& settings);

}  // namespace clusterctl::look
