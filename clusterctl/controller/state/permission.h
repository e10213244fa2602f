// Decides what a caller with a role or a scope may do, where that depends on the request.
// Every commit passes check_change(), so a new route cannot forget it. Work that begins without a
// commit, such as a survey, asks first. Callers that are not limited pass almost all checks.
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "catalog/catalog.h"
#include "controller/state/caller.h"
#include "controller/state/change.h"
#include "fleet/selector.h"
#include "plan/kinds.h"
#include "plan/plan.h"

namespace clusterctl::controller {

// Returns the right that a job of this kind needs besides Right::kRunJobs.
access::Right right_for(const plan::Kind& kind);
// Returns false if such a job always reaches beyond the workers of a scope.
bool names_workers(const plan::Kind& kind);

// The controller's backup holds the daemon's own token. So a named token must not start such
// backups or choose their key. `policy` and `globals` are those after a change.
Status check_controller_backup(const Caller& caller, const fleet::Snapshot& fleet,
                               const fleet::BackupPolicy& policy, const Json& globals);

class Permission {
 public:
  // The arguments must outlive it.
  Permission(const Caller& caller, const fleet::Snapshot& fleet, const catalog::Catalog& catalog);

  bool covers(const fleet::Node& node) const;

  // These fail with kForbidden: "missing_right", or "out_of_scope", which names all such nodes.
  Status check_nodes(const std::vector<std::string>& ids) const;
  // Checks that the caller may change the node's record at all.
  Status check_record(const fleet::Node& node) const;
  // Checks the request and its plan. The planner's own refusal is left to the caller.
  Status check_request(const plan::Request& request) const;
  // A caller may cancel, pause, resume or retry only a job that it could have started.
  Status check_job(const job::Job& job) const;
  // Checks only the nodes of a job, as for reading its output.
  Status check_scope_of(const job::Job& job) const;
  Status check_change(const Change& change) const;

 private:
  bool is_scoped() const { return !caller_.grant().scope.empty(); }
  bool is_manager(const fleet::Node& node) const;
  Status check_fields(const plan::Request& request) const;
  Status check_plan(const plan::Plan& plan) const;
  Status check_reach(const plan::Plan& plan) const;
  Status check_edit(const fleet::Node* before, const fleet::Node& after) const;
  Status check_scoped_edit(const fleet::Node* before, const fleet::Node& after) const;
  Status refuse_outside(std::vector<std::string> names) const;
  std::unexpected<Error> refuse_scoped(std::string_view what) const;

  const Caller& caller_;
  const fleet::Snapshot& fleet_;
  const catalog::Catalog& catalog_;
  const Result<fleet::Selector> selector_;  // a selector that cannot be read covers no node
};

}  // namespace clusterctl::controller
