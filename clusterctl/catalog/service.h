// A service of the catalog: its placement, its dependencies and its effects on a node.
// Plain data; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "fleet/node.h"

namespace clusterctl::catalog {

// This variable holds the virtual address of the managers.
inline constexpr const char* kManagersAddress = "service_vip";

// Maps a variable to its required value. nullopt accepts any value that is not empty.
using Conditions = std::map<std::string, std::optional<std::string>>;

// Selects the nodes that run a service. Exactly one of the first four members is set.
struct Place {
  bool all = false;
  std::optional<fleet::Role> role;
  std::vector<std::string> host_groups;
  std::vector<std::string> capabilities;
  Conditions when;  // required in addition to the service's own `when`
};

struct Port {
  std::string variable;             // overrides the port; empty if the port is fixed
  int port = 0;                     // the default
  std::optional<fleet::Role> role;  // only nodes of this role open it
};

struct Memory {
  int64_t manager_mb = 0, worker_mb = 0;
  int64_t of(fleet::Role role) const {
    return role == fleet::Role::kManager ? manager_mb : worker_mb;
  }
};

// The keys of a dictionary variable that a service takes without a restart.
struct Reloads {
  std::string variable;  // empty if it takes none
  std::vector<std::string> keys;
  std::string from;                 // the first version that does so
  std::vector<std::string> except;  // beginnings of the versions that do not
};

// Says what the door `backup` of a service stops. A service with kNone has no such door.
enum class BackupMode { kNone, kLive, kStopsMember, kStopsService };

struct Service {
  std::string name;
  std::vector<Place> on;  // a node must match at least one
  Conditions when;
  std::vector<std::string> needs;
  // Further needs when a variable has a value: variable -> value -> service.
  std::map<std::string, std::map<std::string, std::string>> needs_when;
  std::string version_variable;
  bool version_required = false;  // there is no default version
  std::string upgrade = "node";
  std::string steps = "any";  // "minor": an upgrade must not skip a minor version
  // Minimum versions of other services: other service -> version of this one from which the rule
  // applies -> minimum version of the other.
  std::map<std::string, std::map<std::string, std::string>> least;
  // Versions that cannot work: this or another service -> "from", "below" or "because" -> text.
  std::map<std::string, std::map<std::string, std::string>> limits;
  bool needs_tasks = false;    // it reaches a node only through a task of the scheduler
  bool no_drain = false;       // its containers do not start on a drained node
  bool version_whole = false;  // a prefix such as 3.8 does not name a version
  bool quorum_members = false;
  std::string keeps_last;            // a variable that must be true to remove the last member
  std::string disrupts = "nothing";  // "nothing", "service", "node"
  bool hands_over = false;           // it moves to another node on request (door `handover`)
  bool schedules = false;            // it applies node availability (door `availability`)
  bool labels = false;               // it gives nodes their labels (door `labels`)
  bool withdraws = false;  // its door `handover` runs before the node is drained or restarted
  bool fetches = false;    // an upgrade downloads what it needs first (fetch.yml)
  std::string address;     // the variable with the virtual address that it holds
  std::string rollback = "none";        // the failed upgrades that it can take back: "patch", "any"
  std::vector<std::string> host_files;  // variables that name files of the control host
  std::vector<std::string> reads;       // variables of other services that it depends on
  std::vector<std::string> knows;       // services whose nodes its runs are told
  bool follows = false;                 // it is converged again when those nodes change
  BackupMode backup = BackupMode::kNone;
  std::string backup_live_from;  // from this version on, the backup stops nothing
  Reloads reloads;
  std::vector<Port> ports;
  Memory memory;                     // the minimum
  std::vector<std::string> forbids;  // services that may not be on the same node
  // Digests of earlier versions of this entry. A node provisioned with one is still up to date.
  std::vector<std::string> formerly;

  // Returns true if only capabilities place the service. Each of its nodes is then a member,
  // whatever its role. The members of any other service are the managers.
  bool members_by_capability() const;
};

}  // namespace clusterctl::catalog
