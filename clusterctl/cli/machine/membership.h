// The record of which cluster this machine has joined, kept in /etc/clusterctl/joined.json.
// Only root can read it, because it holds the secret that authorises leaving. Single-threaded.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::cli {

struct Membership {
  std::string server;   // URL of the controller
  std::string ca;       // fingerprint of the controller's CA
  std::string cluster;  // cluster id
  std::string cluster_name;
  std::string node, id;                       // this node's name and id
  std::string secret;                         // authorises leaving
  std::string user;                           // the user that the controller logs in as
  std::string public_key;                     // the controller's SSH key
  bool made_user = false;                     // the join created the user, so leaving removes it
  std::string attempt;                        // id of the completed attempt (machine/joining.h)
  std::vector<std::string> controllers = {};  // URLs of all controllers, if they form a group
};

// Returns nullopt if the machine has not joined, and an error if the file is damaged.
Result<std::optional<Membership>> read_membership(const fs::path& root);
Status write_membership(const fs::path& root, const Membership& membership);
Status forget_membership(const fs::path& root);
// Returns the kConflict error for a member that tries to become a node of another controller.
Error still_member(const Membership& membership);

}  // namespace clusterctl::cli
