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

  // Returns true if the newest healthy report that lists this member calls it unreachable.
  bool is_unreachable(std::string_view service, std::string_view member_id) const;
  // Returns true if, in addition, that report is newer than the node's own.
  bool is_newly_unreachable(const Node& node, const std::string& service) const;

 private:
  struct Report {
    bool reachable = true;
    Time observed{};
  };
  const Report* find(std::string_view service, std::string_view member_id) const;

  std::map<std::pair<std::string_view, std::string_view>, Report> reports_;
};

}  // namespace clusterctl::fleet
