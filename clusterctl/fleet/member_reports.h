// Finds unreachable members of a service from the reports of the other members.
// A machine whose engine has stopped reports nothing itself. Pure; one thread.
#pragma once

#include <map>
#include <string_view>
#include <utility>

#include "fleet/snapshot.h"

namespace clusterctl::fleet {

class MemberReports {
 public:
  // The snapshot must outlive it.
  explicit MemberReports(const Snapshot& snapshot);

  // The node must be one of the snapshot. These return true if a healthy report that is newer than
  // the node's own lists the node, and the newest of them calls it unreachable or reachable.
  bool is_newly_unreachable(const Node& node, const std::string& service) const;
  bool is_newly_reachable(const Node& node, const std::string& service) const;

 private:
  struct Report {
    bool reachable = true;
    Time observed{};
  };
  const Report* newer_report(const Node& node, const std::string& service) const;

  std::map<std::pair<std::string_view, std::string_view>, Report> reports_;
};

}  // namespace clusterctl::fleet
