// Turns machines into nodes through the caller's own SSH access, for `discover` and `node add`.
// It shows host keys, asks, installs the controller's key, and has the daemon log in with that.
// Single-threaded, though it starts threads of its own.
#pragma once

#include <optional>
#include <string>

#include "base/json.h"
#include "cli/session.h"
#include "discover/passwords.h"
#include "discover/targets.h"

namespace clusterctl::cli {

struct FirstContact {
  discover::Targets targets;
  Json request = Json::object();  // the fields of POST /v1/discoveries that are for all machines
  std::string identity;           // the file of the caller's private key, or empty
  std::string controller_user;    // empty: that of the machine's node, or else "clusterctl"
  std::string fingerprints;       // a file of the keys that count as confirmed, or empty
  bool yes = false, plan = false, known = false, password_stdin = false;
  bool adopts = false;  // The machines run a swarm already, so no commission follows.
  std::chrono::seconds connect_timeout{5};
  // For `node add`, these are the name of its one node and a patch of that node's spec.
  std::string name;
  Json more_spec = Json::object();
  // A command that goes on afterwards gets the rows of the machines in place of the closing report,
  // and keeps the passwords for its next contact.
  Json* rows = nullptr;
  std::optional<discover::Passwords>* passwords = nullptr;
};

// Returns the exit code.
Result<int> make_first_contact(Session& session, const FirstContact& wish);

}  // namespace clusterctl::cli
