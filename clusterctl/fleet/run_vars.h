// The cluster-wide variables of one playbook run, which a planner sets and the inventory carries.
// They name nodes by name, not by id (docs/dev/run-contract.md, section 2). Plain values.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"

namespace clusterctl::fleet {

// A member that will never answer again, with the ids by which it is removed.
struct LostMember {
  std::string name;
  std::string addr;
  std::map<std::string, std::string> ids;  // service -> member id
  bool operator==(const LostMember&) const = default;
};

struct RunVars {
  std::string initiator;  // the manager that founds a new cluster
  std::string peer;       // the manager through which an existing cluster is changed
  std::vector<std::string> managers;
  std::string endpoint;
  std::vector<std::string> leaving;
  std::vector<LostMember> lost;
  std::vector<std::string> only_services;
  // If not empty, a converge only verifies the other services, which were found to be up to date.
  std::vector<std::string> due_services;
  std::string cleanup_level = "state";
  // Seconds that a drain may take. With 0 the run does not wait; without a value the role decides.
  std::optional<int> drain_deadline;
  bool compare = false;  // The check also reports what a converge would change.
  // Further variables of `all` that only this stage needs. They are stored, so none is a secret.
  Json own = Json::object();
  bool operator==(const RunVars&) const = default;
};

}  // namespace clusterctl::fleet
