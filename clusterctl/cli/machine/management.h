// Grants and removes the controller's access to this machine: a user, sudo rights and an SSH key.
// The user gets sudo without a password. Every step can be undone, so a refused join leaves nothing
// behind. Single-threaded.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"
#include "base/json.h"

namespace clusterctl::cli {

struct ManagementAccess {
  fs::path root = "/";     // the directory to treat as "/"
  std::string user;        // created if missing
  std::string public_key;  // the controller's key, "ssh-ed25519 AAAA…"
  std::string comment;     // one word after the key that names its owner
};

struct MachineStep {
  std::string what;  // "create user clusterctl"
  std::function<Status()> take;
};

// The steps still needed, in order, and enough of the previous state for another process to undo
// them (machine/joining.h).
struct Preparation {
  ManagementAccess login;
  std::vector<MachineStep> steps;  // empty if access is already set up
  bool makes_user = false, writes_sudo = false, adds_key = false;
  bool had_folder = false, had_keys = false;  // ~/.ssh, ~/.ssh/authorized_keys
  std::optional<std::string> sudo_before;     // previous content of the sudoers file
};

// Plans the steps. Fails if they cannot work, for example without sudo or with an unsafe ~/.ssh.
Result<Preparation> prepare_management(const ManagementAccess& login);
// Runs the steps until one fails. Does not undo anything.
Status run_steps(const Preparation& preparation);
// Undoes the steps, even if only some have run. Tries all of them and returns the first failure.
Status undo_steps(const Preparation& preparation);

// Removes the key, the sudoers file and, if `made_user` is set, the user. Missing items are
// ignored. Returns one line for each item removed.
Result<std::vector<std::string>> remove_management(const ManagementAccess& login, bool made_user);

// Checks that the process runs as root and that `folder` is a directory. Makes the path absolute,
// as useradd requires.
Status require_root(std::string& folder);

}  // namespace clusterctl::cli
