// Reads what describe.yml has reported about the machines of a swarm (docs/dev/run-contract.md).
// The reports are untrusted, so a field of the wrong type counts as absent. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "fleet/snapshot.h"

namespace clusterctl::plan {

// One entry of a manager's list of members.
struct SwarmMember {
  std::string id, host_name, addr, state, engine_version;
  fleet::Role role = fleet::Role::kWorker;
  fleet::Availability availability = fleet::Availability::kActive;
  bool leader = false;
  std::map<std::string, std::string> labels;
};

struct MachineReport {
  std::string state, swarm_id, member_id, error;
  bool manager = false;
  std::vector<std::string> managers;  // These are addresses.
  std::vector<SwarmMember> members;
  std::map<std::string, std::string> versions;
  std::vector<std::string> found, capabilities;
  std::vector<std::string> docker_users;  // the members of its group docker
  Json vars = Json::object(), cluster_vars = Json::object();
  Json etcd = Json::object(), vip = Json::object(), note = Json::object();  // empty: none
  std::vector<Problem> needs;  // The code of each is the name of a variable.
  std::vector<Problem> remarks, problems;
  bool made_by_clusterctl = false;
  std::string cluster_name;
  uint64_t term = 0;  // A controller needs a higher one to pass the machine's gate.
};
MachineReport read_machine_report(const Json& fact);

// These return a field of a report, or an empty value.
Json reported_object(const Json& object, const char* key);
std::string reported_text(const Json& object, const char* key);
std::vector<std::string> reported_texts(const Json& object, const char* key);
std::map<std::string, std::string> reported_map(const Json& object, const char* key);

// A machine that the controller logs in to, and its answer.
struct AskedMachine {
  std::string node;  // the id of its node, if the fleet knows it
  std::string addr;
  fleet::Ssh ssh;
  std::set<std::string> members;  // the ids of the members that are expected there
  bool key_is_new = false;        // Its host key was not pinned before.
  std::optional<MachineReport> report;
  fleet::Hardware hardware;
  std::string interpreter;
  Problem failure;  // It says why there is no report.
};

struct SwarmFindings {
  AskedMachine manager;  // It has listed the members.
  std::vector<AskedMachine> others;
};

// Fails with kConflict and a hint unless the machine is a manager that has listed the members.
Status check_asked_manager(const AskedMachine& machine);
// Fails with kConflict "other_swarm" if the fleet's commissioned nodes are of another swarm.
Status check_same_swarm(const fleet::Snapshot& fleet, const AskedMachine& manager);

// Returns the fleet's nodes by the member ids that are recorded for them.
std::map<std::string, const fleet::Node*> nodes_by_member_id(const fleet::Snapshot& fleet);
// Returns true if the manager was reached at the virtual address, which cannot be its node's.
bool is_at_virtual_address(const AskedMachine& manager);
// Returns the member's address, or else its host name, or "" if neither can lead to it.
std::string address_of_member(const SwarmMember& member, const AskedMachine& manager);

// Returns the machines at which the members that the fleet lacks may answer, each of them once. A
// machine that is no node gets the `login`, and is left out if there is none.
std::vector<AskedMachine> machines_to_ask(const fleet::Snapshot& fleet, const AskedMachine& manager,
                                          const std::optional<fleet::Ssh>& login);

}  // namespace clusterctl::plan
