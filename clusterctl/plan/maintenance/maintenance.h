// The target selection, safety checks and stages that maintenance and reboot plans share.
// Pure; the objects live only during the planning call.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "plan/context.h"
#include "plan/maintenance/out_of_service.h"

namespace clusterctl::plan {

// Returns the named nodes, or else those that match the selector or host group and whose state is
// in `in`. Managers come first; within a role the order is as given, or else by name.
NodeList maintenance_targets(const Context& context, const std::set<fleet::Lifecycle>& in,
                             fleet::Problems& problems);

// Checks that the scheduler can be reached through a manager. A sole manager that is the only
// target needs no other.
void check_manager_access(const Context& context, const NodeList& targets,
                          fleet::Problems& problems);

// Plans how a set of nodes is taken out of service.
class OutagePlanner {
 public:
  // `targets` lists managers first. With `at_once` they are all out of service at the same time;
  // otherwise one batch is at a time.
  OutagePlanner(const Context& context, const NodeList& targets, bool at_once);

  const NodeList& managers() const { return managers_; }
  const NodeList& others() const { return others_; }

  // Checks that each node's lifecycle state and services allow it to be taken out of service.
  void check_states(fleet::Problems& problems) const;
  // Reports what would break. `force` turns unreachable nodes, missing capacity and an exceeded
  // budget into warnings. Only `allow_outage` can accept that a quorum service stops.
  void check_risks(fleet::Problems& problems, std::vector<Problem>& warnings,
                   std::map<std::string, QuorumView>& quorum) const;

  // Returns one batch per manager, then batches of workers within the budget. Workers that are
  // already unavailable get separate batches, and so do unreachable ones and each failure domain.
  std::vector<NodeList> batches() const;
  // Adds a note if failure domains keep the batches below the budget.
  void explain_batches(Plan& plan) const;
  // Returns true if the worker is already unavailable (see WorkerState).
  bool is_away(const Node& node) const { return workers_.unavailable.count(node.id) != 0; }

  // Returns true if no other node could take over the tasks of `batch`.
  bool lacks_takeover(const NodeList& batch) const {
    return !context_.others_take_work(ids_of(at_once_ ? all_ : batch));
  }
  static bool is_lost(const Node& node) {
    return node.status.presence == fleet::Presence::kDisappeared;
  }
  // Returns the way on which all of `batch` takes every step out of service.
  WayOut way_out(const NodeList& batch) const;

 private:
  Budget workers_budget() const;
  NodeList without_takeover() const;
  void report_risk(bool overridden, Problem problem, fleet::Problems& problems,
                   std::vector<Problem>& warnings) const;

  const Context& context_;
  const WorkerState workers_;
  const bool at_once_;
  NodeList all_, managers_, others_;
};

// Returns a plan with targets and roles but no stages. `doing` starts its title, as in "reboot".
Plan maintenance_plan(const Context& context, const NodeList& targets, const std::string& doing);

// Adds a hint at the shutdown if the refused request was meant for all nodes.
Error with_shutdown_hint(const Context& context, const NodeList& targets, Error refusal);

}  // namespace clusterctl::plan
