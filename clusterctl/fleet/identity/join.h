// Validates and admits a machine that announces itself with a join token.
// The machine becomes a new node or is matched to its existing one. It can never take another
// machine's name or address, replace a pinned host key, or give itself a role: its requests are
// stored separately, in Requested. See docs/join.md. Pure; any thread.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "fleet/identity/recognize.h"
#include "fleet/snapshot.h"

namespace clusterctl::fleet {

inline constexpr std::string_view kManagementUser = "clusterctl";

struct Announcement {
  std::string name, addr;
  std::string user;  // the SSH account that holds the controller's key
  int ssh_port = 22;
  Identity identity;                   // its host_key is the key to pin
  std::vector<std::string> host_keys;  // all host keys of the machine
  Requested requested;                 // without token, secret and time
};

// Parses the body of POST /v1/join and reports all problems. It ignores "token" and "dry_run".
Result<Announcement> parse_announcement(const Json& body);

// Returns the nodes that the machine could be. More than one is a conflict.
std::vector<const Node*> claimed_nodes(const Snapshot& fleet, const Announcement& machine);

// The result of a successful join.
struct Admission {
  Finding finding = Finding::kNew;  // kNew, kKnown or kMoved
  std::string node;                 // id
  std::string message;              // one line
};

// Adds or updates the machine's node. Fails with kConflict if its identity is refused or it claims
// another node's name or address; the caller must then discard `fleet`. `new_id` and `changed` work
// as in discovered().
Result<Admission> join_machine(Snapshot& fleet, const Announcement& machine,
                               const std::function<std::string()>& new_id, Time now,
                               std::set<std::string>& changed);
// Works like join_machine(), but also admits the controller's own machine.
Result<Admission> admit_machine(Snapshot& fleet, const Announcement& machine,
                                const std::function<std::string()>& new_id, Time now,
                                std::set<std::string>& changed);

}  // namespace clusterctl::fleet
