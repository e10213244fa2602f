// A snapshot of the whole fleet: nodes, global variables and cluster settings.
// It is immutable once published, so threads share it by pointer and read it without locks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/shared_map.h"
#include "fleet/node.h"

namespace clusterctl::fleet {

// Cluster-wide settings that are not Ansible variables.
struct Cluster {
  std::string id;  // random, made at first start: distinguishes clusters of the same name
  std::string name = "default";          // Ids and secrets on the nodes are derived from it.
  std::string accept_policy = "always";  // "always" or "manual"
  std::string max_unavailable = "1";     // workers: number or percentage
  std::string drift_policy = "ask";      // the response to drift: "never", "ask" or "auto"
  uint64_t version = 1;                  // grows with every change; the ETag
  // A node serves only the highest term that has reached it. A takeover, a restore and an adoption
  // raise it (controller/state/term.h).
  uint64_t term = 1;
  std::string term_holder = "";  // random for each raised term, to tell equal ones apart
  std::string renamed_to = "";   // the name that it was given while nodes depended on `name`
  // Says if guards stay between jobs. It is "on" or "off" once an operator has chosen.
  std::string guards = "";
  // The last look has seen a service whose label asks for moves. It is stored, so that a job which
  // is planned right after a restart knows it too.
  bool moves_by_label = false;
  bool keeps_guards() const { return guards != "off"; }
  std::string guards_word() const { return keeps_guards() ? "on" : "off"; }
  const std::string& shown_name() const { return renamed_to.empty() ? name : renamed_to; }
  bool operator==(const Cluster&) const = default;
};

// A node that was removed while it still needed a cleanup; see tombstone.h.
struct Tombstone {
  std::string id, name, addr;  // copied from the removed record
  std::string uuid, machine_id;
  std::string reason;  // why it needs a cleanup
  Time since{};
};

// The members of the scheduler on which services keep local data.
struct DataHomes {
  std::set<std::string> all;
  std::set<std::string> labelled;  // One of their services has the label that asks for moves.
  bool operator==(const DataHomes&) const = default;
};

struct Standbys;

// The machine that the controller runs on. It is detected at startup and not stored.
struct OwnHost {
  std::set<std::string> addresses;  // canonical spelling, and host names
  std::string machine_id;
  // It asks the controller's group, which changes without a commit. A single controller has none.
  std::function<Standbys()> standbys = {};
  // It says whether the site has a file of tasks for this stage now
  // (plan/maintenance/site_steps.h).
  std::function<bool(std::string_view stage)> has_site_steps = {};
};

// The machines of the standby controllers that vote now, and how many of them the group can lose.
struct Standbys {
  std::vector<OwnHost> hosts;
  int spare = 0;
  int missing = 0;  // controllers that do not answer
};

struct Backups;      // backups.h
struct Bmcs;         // bmcs.h
struct PatchPolicy;  // patch_policy.h

// The daemon creates this secret only while there is no other: a new salt would make nodes drift.
inline constexpr const char* kSecretSalt = "store.salt";

struct Snapshot {
  uint64_t revision = 0;
  SharedMap<Node> nodes;          // by id; a copy of the snapshot shares the unchanged nodes
  Json globals = Json::object();  // Ansible variables; secrets as {"secret": "<name>"}
  Cluster cluster;
  std::map<std::string, Tombstone> tombstones;      // by the id of the removed node
  std::shared_ptr<const Backups> backups;           // of the cluster's data; it may be null
  std::shared_ptr<const Bmcs> bmcs;                 // It may be null.
  std::shared_ptr<const PatchPolicy> patch_policy;  // It may be null.
  OwnHost own_host;
  // Set when most nodes stopped answering at once, which suggests that the controller is cut off.
  // Presence values then date from before this time. It is not stored.
  std::optional<Time> isolated_since;
  DataHomes data_homes;  // They are those of the last look, and are not stored either.
  std::map<std::string, std::string> secret_digests;  // name -> digest of the value; never shown

  const Node* by_name(std::string_view name) const;
  // Accepts any spelling of the address, and skips the node with the id `except`.
  const Node* by_addr(std::string_view addr, std::string_view except = "") const;
  std::vector<const Node*> sorted() const;  // by name, as lists show them
  // Finds one node as NameIndex::find does. It may pass over all nodes, so use an index for many.
  Result<const Node*> find(std::string_view id_or_name) const;
  // Works like find, but an id prefix needs at least 8 characters (base/host_name.h).
  Result<const Node*> find_to_remove(std::string_view id_or_name) const;
};

}  // namespace clusterctl::fleet
