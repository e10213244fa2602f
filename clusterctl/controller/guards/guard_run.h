// Chooses the hosts of one run of guards.yml, and runs it outside any job.
// Any thread may call, but run_guards() not with an Edit, since a run takes seconds.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "controller/state/core.h"

namespace clusterctl::controller {

struct GuardHosts {
  std::vector<const fleet::Node*>
      targets;                        // They point into the state. Empty if there is no swarm.
  const fleet::Node* peer = nullptr;  // null if no manager can answer
};
GuardHosts guard_hosts(const State& state, const catalog::Catalog& catalog);

struct GuardOrder {
  std::string mode;  // see guards_mode()
  bool surveys = true, leads = true;
  std::string job = {};  // the waiting job whose logins the run shares; may be empty
};

// Returns the report. `hosts` must have a peer. `give_up` is as for side_run().
Result<Json> run_guards(Core& core, const State& state, const GuardHosts& hosts,
                        const GuardOrder& order, const std::function<bool()>& give_up);

}  // namespace clusterctl::controller
