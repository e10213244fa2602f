// The table of placement rules, which decide what may be installed on which machine.
// Each rule is a function with codes, messages, hints and a row in docs/placement.md. Catalog facts
// are passed in as plain data. Pure; any thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "fleet/placement/registry_capabilities.h"
#include "fleet/problems.h"
#include "fleet/snapshot.h"

namespace clusterctl::fleet {

struct PortUse {
  std::string service;
  std::string variable;  // overrides the port; empty if the port is fixed
  int port = 0;          // 0 if the variable is not a valid port
};

// The variable that selects the version of a service.
struct VersionUse {
  std::string service, variable;
  bool required = false;  // the service has no default version
  bool whole = false;     // the version must have three numbers
};

// The minimum version of `other` that `service` needs. `since` maps a version of `service` to the
// minimum that applies from that version on. If both are the same service, the minimum is the
// version that an upgrade has to start from.
struct MinVersion {
  std::string service, other;
  std::map<std::string, std::string> since;
};

// The versions of `other` with which `service` works at all. Both may be the same service.
struct VersionLimit {
  std::string service, other;
  std::string from, below;  // an empty bound is open
  std::string because;
};

// A target node as it would be after the request.
struct Candidate {
  const Node* node = nullptr;
  std::string host_group;
  std::vector<std::string> capabilities;  // effective
  Role role = Role::kWorker;
  bool group_manages = false;  // its host group is a manager group, whatever its own role
  Json vars = Json::object();  // effective
  std::vector<std::string> services;
  std::vector<std::pair<std::string, std::string>>
      needs;  // service -> a service that must be there
  std::vector<std::pair<std::string, std::string>>
      forbids;  // service -> a service that must not be on the node
  std::vector<PortUse> ports;
  std::vector<VersionUse> version_variables;
  std::vector<MinVersion> least;
  std::vector<std::string> unknown_services;  // named in spec.versions, not in the catalog
  // Variables whose values disable the registry that the node's capabilities ask for.
  std::vector<std::string> registry_unmet;
  int64_t memory_mb = 0;  // the minimum for all of its services together
  std::vector<VersionLimit> limits;
  // Services that the request leaves as they are, whatever their version variables say.
  std::vector<std::string> untouched;
  std::vector<std::string> needing_tasks;  // services that reach the node only through a task
  Availability availability = Availability::kActive;
  bool becomes_manager = false;  // it is a commissioned worker now
};

// A commissioned node outside the request that the rules need to know about.
struct ExistingNode {
  const Node* node = nullptr;  // has been verified
  Json vars = Json::object();  // effective
};

struct Placement {
  const Snapshot* snapshot = nullptr;
  std::vector<Candidate> candidates;
  std::vector<const Node*> managers;        // commissioned managers that stay, not in the request
  const Node* peer = nullptr;               // a reachable one of them, or nullptr
  std::vector<ExistingNode> existing = {};  // those managers, and every node of the registry
  std::set<std::string> managed_services = {};      // services that managers run for workers
  std::set<std::string> vip_services = {};          // services that hold the virtual address
  RegistryCapabilities registry = {};               // as the catalog names them
  std::vector<std::string> registry_services = {};  // services that those capabilities select
  std::map<std::string, std::vector<std::string>> choices = {};  // variable -> allowed values
  bool own_host_allowed = false;  // the operator allows the controller's own machine as a target
  bool registry_votes = true;     // the registry's nodes need a majority
  bool just_checked = false;      // `check` has just inspected the candidates' machines
};

struct Findings {
  Problems problems;
  std::vector<Problem> warnings;
  void refuse(std::string code, const Candidate& c, std::string message, std::string hint,
              std::vector<std::string> lifted_by = {});
  void warn(std::string code, const std::string& node, std::string message, std::string hint);
};

enum class Rules {
  kAll,
  kVariables,  // only rules about variables, for nodes that keep their group and role
  kHardware    // only rules about hardware, after the machines were inspected
};

struct Rule {
  std::string_view name;
  std::vector<std::string_view> codes;  // the problems and warnings that it can report
  void (*check)(const Placement&, Findings&);
  bool reads_variables = false, reads_hardware = false;  // the subsets (Rules) that include it
};
const std::vector<Rule>& placement_rules();
// Returns the variables that only the rules read and that no role declares.
std::vector<std::string> rule_variables();

Findings check_placement(const Placement& placement, Rules rules = Rules::kAll);

}  // namespace clusterctl::fleet
