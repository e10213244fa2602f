// Groups the workers of rolling work by failure domain, so that a batch takes only one down.
// Pure; the object lives only during the planning call.
#pragma once

#include <map>
#include <set>
#include <string>

#include "plan/context.h"

namespace clusterctl::plan {

// A domain forms a group if a label names it or if several commissioned nodes share it. All other
// workers form one more group: rack servers, each its own chassis, would otherwise go one by one.
class DomainGroups {
 public:
  // The `unavailable` workers (ids) are down already, so their domains do not count.
  DomainGroups(const fleet::Snapshot& snapshot, const NodeList& workers,
               const std::set<std::string>& unavailable);

  // Puts each group where its first worker is, and keeps the order within it. Unavailable workers
  // come first.
  void gather(NodeList& workers) const;
  // Returns true if the two are in different groups, or if just one is unavailable.
  bool separates(const Node& a, const Node& b) const { return rank(a) != rank(b); }
  // Tells the reader of the plan why a batch may have fewer than `room` workers.
  void explain(int room, Plan& plan) const;

 private:
  size_t rank(const Node& node) const;

  std::map<const Node*, size_t> ranks_;  // from 1; unavailable workers have none
  size_t groups_ = 0;
};

}  // namespace clusterctl::plan
