// The SSH keys with which the controller logs in: ssh.private_key, and those of its rotations.
// Their files are in pki/ssh, which the daemon can always write and which backups hold. The list of
// them is stored, so that it changes in one commit with the nodes' conditions. Any thread.
#pragma once

#include <string>
#include <vector>

#include "base/files.h"
#include "controller/state/change.h"
#include "controller/state/settings.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::controller {

// This is the name of the secret that holds the SshKeyRing.
inline constexpr const char* kSshKeyRing = "rotation.ssh-keys";

struct SshKey {
  std::string
      file;  // In an SshKeyRing it is relative to ssh_key_folder(), which a restore may move.
  std::string public_key;
};

struct SshKeyRing {
  std::vector<SshKey> keys;     // the controller's own keys, the newest first
  std::vector<SshKey> retired;  // No node needs these any more, and their files are deleted.
  std::string operators_key;    // the public key of ssh.private_key, if that is the operator's
  bool newest_in_use = false;   // A node may no longer accept the other keys.

  bool knows(const std::string& public_key) const;
};
SshKeyRing ssh_key_ring(const State& state);
Json to_json(const SshKeyRing& ring);
void convert(JsonFields& f, SshKeyRing& ring);

fs::path ssh_key_folder(const Settings& settings);

// Returns all keys in the order in which ssh offers them. New machines get the first one.
std::vector<SshKey> ssh_keys(const Settings& settings, const State& state);
std::string ssh_public_key(const Settings& settings, const State& state);
// Returns Settings::run_defaults with these keys.
job::RunDefaults run_defaults(const Settings& settings, const State& state);

// Returns true if `cluster init` has made this key: it lies beside the configuration, and its
// comment is "clusterctl". Any other key counts as the operator's.
bool is_controllers_own_key(const fs::path& key, const fs::path& config_file);

// Notes that a node has left the rotation. If it was the last one, the old keys retire.
void advance_ssh_keys(const State& before, bool finished, Change& change);
// Puts the newest key in the place of ssh.private_key if that is an old key of the ring, and
// deletes the retired keys. It may be repeated, and only logs a failure.
void tidy_ssh_keys(const Settings& settings, const State& state);

}  // namespace clusterctl::controller
