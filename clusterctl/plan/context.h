// The planners of all job kinds, and the fleet queries and checks that they share.
// A Context is built once per plan, is read-only, and lives only during the planning call.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "fleet/placement/placement.h"
#include "fleet/problems.h"
#include "fleet/quorum.h"
#include "plan/plan.h"

namespace clusterctl::plan {

using fleet::Node;
using NodeList = std::vector<const Node*>;

class Context {
 public:
  Context(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog, const Request& request);

  const fleet::Snapshot& snapshot() const { return snapshot_; }
  const catalog::Catalog& catalog() const { return catalog_; }
  const Request& request() const { return request_; }
  const std::vector<fleet::View>& views() const { return views_; }

  // Returns the verified managers in service (Allocated or Maintenance), sorted by name. Here and
  // below, `except` holds the ids of nodes to skip.
  NodeList managers(const std::set<std::string>& except = {}) const;
  // Returns the commissioned nodes, sorted by name.
  NodeList commissioned(const std::set<std::string>& except) const;
  // Returns false if the manager has disappeared, has an identity conflict, or was unreachable in
  // the last observation of a quorum service, or if it cannot answer without the majority.
  bool is_usable_peer(const Node& manager) const;
  // Returns a usable manager, or nullptr if there is none. The choice is deterministic.
  const Node* peer(const std::set<std::string>& except) const;
  // Returns true if the node is a voting member of any quorum service.
  bool is_member(const Node& node) const;
  // Returns true if the node runs a scheduler service, which holds its availability.
  bool is_scheduled(const Node& node) const;
  // Returns true if another node could take over the tasks of `except`: one that runs a scheduler
  // service, is active and has not disappeared.
  bool others_take_work(const std::set<std::string>& except) const;
  // Returns the node's applied services, or else those that it would get now.
  std::vector<std::string> services_of(const Node& node) const;
  // Returns the services that any host group could have left on the node, in provisioning order.
  std::vector<std::string> services_of_any_group(const Node& node) const;

  // Returns the node's services that are not in `desired`, in provisioning order. For a Dirty node
  // these include every service that it might have.
  std::vector<std::string> leftover_services(const Node& node,
                                             const std::vector<std::string>& desired) const;

  // Returns the nodes that the request names. Unknown and repeated names become problems.
  NodeList named(fleet::Problems& problems) const;
  // Returns the nodes that match the request's selector, or all nodes if it has none.
  NodeList selected(fleet::Problems& problems) const;

  // Builds a stage of this type on `nodes`. All other managers, except those in `absent`,
  // become its peers. An observe stage also targets the workers that are quorum members.
  Stage stage(std::string name, const NodeList& nodes, RunVars vars,
              const std::set<std::string>& absent = {}) const;
  // Returns the effective variables of the first manager, or only `request_vars` if there is none.
  Json manager_vars(const NodeList& managers, const Json& request_vars = Json::object()) const;
  // Returns the virtual address, or else the address of the first manager. `vars` are the effective
  // variables of one of the managers, including those of the request.
  std::string endpoint(const NodeList& managers, const Json& vars) const;
  RunVars run_vars(const NodeList& managers, const Node* peer, const Json& vars) const;

 private:
  NodeList members_on_workers(const std::set<std::string>& except) const;

  const fleet::Snapshot& snapshot_;
  const catalog::Catalog& catalog_;
  const Request& request_;
  std::vector<fleet::View> views_;
  NodeList managers_;
};

// Returns true if the node is Allocated or in Maintenance and has been verified.
bool serves(const Node& node);
std::set<std::string> ids_of(const NodeList& nodes);
std::vector<std::string> names_of(const NodeList& nodes);
void sort_by_name(NodeList& nodes);
// Returns a hint on how to bring the node into service from its current state.
std::string into_service_hint(const Node& node);
// Returns a shortened list of names, such as "m1, w[1-200]".
std::string some_names(const NodeList& nodes);

// Returns these nodes with the ids by which their services know them.
std::vector<fleet::LostMember> lost_members(const Context& context, const NodeList& nodes);

// Returns true if the variable with the unlock key of the node's scheduler is set.
bool has_unlock_key(const Context& context, const Node& node);

// Several planners report these problems.
Problem nothing_verified(const Node& node);
Problem does_not_answer(const Node& node);
// Warns that the node will be in service but drained or paused.
Problem gets_no_work(const Node& node, fleet::Availability desired);
Problem too_many_nodes(size_t nodes);
// Ends a batch after the request's first `canary` nodes, and notes the pause in the plan.
void cut_at_canary(const Request& request, std::vector<NodeList>& batches, Plan& plan);
// Removes the batches beyond kBatchesAtOnce and records their nodes in NodeWork::later.
void leave_for_later(std::vector<NodeList>& batches, Plan& plan);

// Reports each service that would lose its data because all of its members leave, unless the
// variable named by `keeps_last` in the catalog confirms this.
std::vector<Problem> check_last_members(const Context& context, const NodeList& leaving);

// A target of a commission, as the quorum checks see it.
struct Joining {
  const Node* node = nullptr;
  bool leaves_first = false;  // it is cleaned first, which ends any old membership
  bool joins = false;         // it joins as a manager
};

// These checks simulate a plan on each quorum service, step by step, in the worst order. They fill
// `views` and return all problems.
std::vector<Problem> check_joining(const Context& context, const std::vector<Joining>& targets,
                                   const std::map<std::string, std::vector<std::string>>& services,
                                   std::map<std::string, QuorumView>& views);
std::vector<Problem> check_removing(const Context& context, const NodeList& leaving,
                                    bool powered_off, std::map<std::string, QuorumView>& views);

// Checks that `managers` may stop temporarily, one at a time or all `together`. Other managers in
// maintenance count as stopped, since they may stop at any moment.
std::vector<Problem> check_disrupting(const Context& context, const NodeList& managers,
                                      std::map<std::string, QuorumView>& views,
                                      bool together = false);

// Checks that one service may restart on its `members`, one at a time, while the others run on.
std::vector<Problem> check_restarting_service(const Context& context, std::string_view service,
                                              const NodeList& members,
                                              std::map<std::string, QuorumView>& views);

// Checks the managers of an update, which repairs the members that are down before it stops others
// (plan/rules/repair.h).
std::vector<Problem> check_updating(const Context& context, const NodeList& managers,
                                    std::map<std::string, QuorumView>& views);

// Reports each target that is in maintenance, unless the plan's kind may work on such nodes.
std::vector<Problem> check_maintenance(const Context& context, const Plan& plan);

// A node whose services, and possibly whose role, will change.
struct Reassigned {
  const Node* node = nullptr;
  fleet::Role before = fleet::Role::kWorker, after = fleet::Role::kWorker;
  std::vector<std::string> services;  // after the change
};
// Checks the changes one at a time, in the given order. A member that keeps its role counts as
// stopping temporarily.
std::vector<Problem> check_reassigning(const Context& context, const std::vector<Reassigned>& nodes,
                                       std::map<std::string, QuorumView>& views);

// Adds a warning for each quorum service that loses fault tolerance or all of its members.
void warn_about_loss(const catalog::Catalog& catalog, Plan& plan);

// Reports the targets (ids) that the request would change although their identity is in doubt
// (fleet/identity/recognize.h).
std::vector<Problem> check_identity(const Context& context,
                                    const std::vector<std::string>& targets);
// Adds those problems to the refusal of a planner, since no option would get the request past them.
Error with_identity_problems(const Context& context, Error refusal);
// Adds a warning if the controller is cut off from most of the fleet.
void warn_of_isolation(const fleet::Snapshot& snapshot, Plan& plan);

// Predicts the fleet after `plan` has succeeded, so that the next job can be planned on it. It
// supports commission, decommission, update, and changes of role or availability.
fleet::Snapshot fleet_after(const fleet::Snapshot& now, const catalog::Catalog& catalog,
                            const Plan& plan);

// Other planners build on these. They expect a request that has passed parse_request.
// Converges nodes batch by batch: the common part of update and service-upgrade.
Result<Plan> plan_rolling(const Context& context);
Result<Plan> plan_one_playbook(const Context& context);
Result<Plan> plan_reassign(const Context& context);  // promote, demote, update of the group

// These are the quorum checks for Kind::recheck, which kinds.h describes.
std::vector<Problem> recheck_joining(const Context& context, const Plan& plan);
std::vector<Problem> recheck_leaving(const Context& context, const Plan& plan);
std::vector<Problem> recheck_stopping(const Context& context, const Plan& plan);
std::vector<Problem> recheck_stopping_together(const Context& context, const Plan& plan);
std::vector<Problem> recheck_moves(const Context& context, const Plan& plan);
std::vector<Problem> recheck_rolling(const Context& context, const Plan& plan);
std::vector<Problem> recheck_update(const Context& context, const Plan& plan);
std::vector<Problem> recheck_pair(const Context& context, const Plan& plan);

// Returns the plan's targets that are still in the fleet.
NodeList known_targets(const Context& context, const Plan& plan);

}  // namespace clusterctl::plan
