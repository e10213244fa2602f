// An index for looking up many nodes of one snapshot by name.
// It gives the same answers as Snapshot::by_name and find without scanning all nodes each time. The
// snapshot must outlive it. Pure; any thread.
#pragma once

#include <string_view>
#include <unordered_map>

#include "base/error.h"
#include "fleet/snapshot.h"

namespace clusterctl::fleet {

class NameIndex {
 public:
  explicit NameIndex(const Snapshot& snapshot);
  const Node* by_name(std::string_view name) const;
  Result<const Node*> find(std::string_view id_or_name) const;

 private:
  const Snapshot& snapshot_;
  std::unordered_map<std::string_view, const Node*> nodes_;
};

}  // namespace clusterctl::fleet
