// Holds what the verdict says about single nodes and quorums, for the lists that show them.
// Immutable; any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/json.h"

namespace clusterctl::cli {

class FleetHealth {
 public:
  // Reads `health` and `services` of /v1/status.
  explicit FleetHealth(const Json& status);

  // Returns true if the check NotSeen names the node.
  bool is_unseen(const std::string& name) const { return unseen_.contains(name); }
  // Returns true if the node's reports say nothing about its present state.
  bool is_old(const Json& node) const;
  // Returns the title of a check that finds the node or one of its services down, or "".
  std::string outage_of(const std::string& name) const;
  // Returns why no machine of a BMC counts as the node's although some claim it, or "".
  std::string doubt_of(const std::string& name) const;

  // Returns whether the members agree that they reach the node, or nothing if it does not vote.
  std::optional<bool> reaches(const std::string& service, const std::string& name) const;
  bool has_lost_majority(const std::string& service) const;
  // Returns true if none of the members that were reachable has current facts.
  bool is_quorum_old(const std::string& service) const;
  // Returns the services whose leader is the cluster's, by rank.
  const std::vector<std::string>& leaders() const { return leaders_; }
  // These return the cells TOLERATES and LEADER.
  std::string tolerates(const std::string& service, const Json& quorum) const;
  std::string leader(const std::string& service, const Json& quorum) const;

 private:
  void read_row(const Json& row);

  std::optional<Time> oldest_current_;
  std::set<std::string> unseen_, vanished_;
  std::map<std::string, std::string> doubts_, outages_;
  Json services_;
  std::vector<std::string> leaders_;
};

// `quorum` has the counts `members` and `reachable`.
bool is_majority_lost(const Json& quorum);
// Returns the time of the node's newest report, or "". A look renews only the services that it
// examines.
std::string newest_report(const Json& node);

}  // namespace clusterctl::cli
