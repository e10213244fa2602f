// Creates plans that an operator reviews first and applies later (docs/apply.md).
// Any thread may call it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"
#include "controller/state/idempotency.h"
#include "controller/state/stored_plan.h"

namespace clusterctl::controller {

class Core;
class Edit;

struct AppliedPlan {
  std::string id;
  std::vector<std::string> jobs;
  bool repeated = false;  // the plan had already been applied
};

class Plans {
 public:
  explicit Plans(Core& core) : core_(core) {}

  // Takes the body of POST /v1/plans and returns the plan as the API shows it. In a dry run, or if
  // there is nothing to do, the plan is not stored and has no "id". A request with a repeated key
  // is planned again on the current state; it fails with kConflict "plan_applied" or kStale
  // "plan_stale" if the first plan can no longer be applied.
  Result<Json> create(const Json& body, const Caller& caller, Idempotency* idempotency = nullptr);
  // Applies the whole plan in one commit. A second call returns the jobs of the first. It fails
  // with kStale "plan_changed" if the jobs would now risk more, unless the plan is `unseen`.
  Result<AppliedPlan> apply(std::string_view ref, const Caller& caller, const std::string& key = "",
                            bool unseen = false);
  // `ref` is an id or an unambiguous prefix of at least 4 characters.
  Result<std::shared_ptr<const StoredPlan>> find(std::string_view ref) const;

  // Commits the removal of all plans that are older than kPlanKept.
  static void expire(Edit& edit);

 private:
  Result<Json> store_plan(StoredPlan stored, const std::map<std::string, Json>& values, Json shown,
                          const Caller& caller, const std::string& digest,
                          Idempotency* idempotency);

  Core& core_;
};

}  // namespace clusterctl::controller
