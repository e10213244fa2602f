// Remembers what each step of a job would otherwise derive from all nodes.
// It follows the fleet by looking only at the nodes that have changed. One thread at a time.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ansible/render.h"
#include "catalog/catalog.h"
#include "fleet/snapshot.h"
#include "plan/plan.h"

namespace clusterctl::job {

class FleetCache {
 public:
  // Makes the other functions answer for this snapshot, and ends the references that they returned.
  FleetCache& follow(std::shared_ptr<const fleet::Snapshot> fleet, const catalog::Catalog& catalog);

  const fleet::Snapshot& fleet() const { return *fleet_; }
  // Returns a fleet with the same managers and quorum views, and with these nodes. If they are a
  // few workers without a vote, it lacks the other such workers.
  fleet::Snapshot around(const std::vector<std::string>& ids);

  // These equal plan::worker_state, plan::known_nodes and ansible::members_of.
  const plan::WorkerState& workers();
  const Json& known_nodes(const std::set<std::string>& services);
  const ansible::Members& members();

 private:
  void forget_all();
  void note_change(const fleet::Node& was, const fleet::Node& is);
  const SharedMap<fleet::Node>& quorum_nodes();

  std::shared_ptr<const fleet::Snapshot> fleet_;
  const catalog::Catalog* catalog_ = nullptr;
  std::optional<SharedMap<fleet::Node>> quorum_nodes_;
  std::optional<plan::WorkerState> workers_;  // It is set only while `quorum_nodes_` is.
  std::vector<std::string> changed_workers_;  // `workers_` does not show their changes yet.
  std::map<std::set<std::string>, Json> known_nodes_;
  std::optional<ansible::Members> members_;
};

}  // namespace clusterctl::job
