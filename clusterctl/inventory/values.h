// The variables of each host after Ansible's rules of precedence. Internal to this room.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "inventory/findings.h"
#include "inventory/sources.h"

namespace clusterctl::inventory {

struct HostValues {
  std::string name;
  std::vector<std::string> groups;  // without "all", from the weakest to the strongest
  Json own = Json::object();        // overrides the globals
};

struct Values {
  Json globals = Json::object();
  std::vector<HostValues> hosts;  // sorted by name

  // Returns the value that the host has, or that of the globals if `host` is null.
  const Json* find(const HostValues* host, const std::string& name) const;

  // Calls `visit(host, name, value)` for the globals, where the host is null, and for each host.
  template <typename Visit>
  void each(Visit visit) {
    for (auto it = globals.begin(); it != globals.end(); ++it) visit(nullptr, it.key(), *it);
    for (HostValues& host : hosts) {
      for (auto it = host.own.begin(); it != host.own.end(); ++it) visit(&host, it.key(), *it);
    }
  }
};

// Leaves out localhost, which is no node.
Values values_of(const Sources& sources, Findings& findings);

// Returns Ansible's variable `groups`: the hosts of each group and of those below it, in order.
std::map<std::string, std::vector<std::string>> members_of_groups(const Sources& sources,
                                                                  const Values& values);

}  // namespace clusterctl::inventory
