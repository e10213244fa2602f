// The names of the capabilities that make a node run the Docker image registry.
// Plain data; any thread.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/strings.h"

namespace clusterctl::fleet {

struct RegistryCapabilities {
  std::string controller;  // marks the node that founds the registry; empty without a registry
  std::string replica;     // marks the other registry nodes
  std::vector<std::string> forbidden;  // not allowed on a registry node

  // Returns true if these capabilities make a node a registry node.
  bool carried(const std::vector<std::string>& capabilities) const {
    return std::any_of(capabilities.begin(), capabilities.end(), [this](const std::string& c) {
      return !c.empty() && (c == controller || c == replica);
    });
  }
  // Returns the first of these capabilities that is forbidden, or "".
  std::string excluded(const std::vector<std::string>& capabilities) const {
    const auto it = std::find_if(capabilities.begin(), capabilities.end(),
                                 [this](const std::string& c) { return contains(forbidden, c); });
    return it == capabilities.end() ? "" : *it;
  }
};

}  // namespace clusterctl::fleet
