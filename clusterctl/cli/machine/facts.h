// Reads this machine's identity: host name, serial number, MAC addresses, SSH host keys and OS.
// A playbook run collects the same facts (playbooks/plugins/modules/clusterctl_node.py). `root`
// replaces "/", so that an image or a test directory can be read. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::cli {

struct MachineFacts {
  std::string name;          // its host name, lower case
  std::string serial, uuid;  // from DMI; empty if unavailable
  std::vector<std::string> macs;
  std::vector<std::string> host_keys;  // public keys of its SSH server
  std::string os;                      // "debian 12"
};

// Fails if the machine has no SSH host key, because the controller could not connect to it.
Result<MachineFacts> read_machine_facts(const fs::path& root);

// Returns the local address used to reach `host` ("10.0.0.1", "[::1]" or a name). No packet is sent
// to the host.
Result<std::string> address_towards(const std::string& host, int port);

}  // namespace clusterctl::cli
