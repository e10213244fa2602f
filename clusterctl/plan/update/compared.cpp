#include "plan/update/compared.h"

#include "base/strings.h"
#include "fleet/conditions.h"
#include "fleet/identity/recognize.h"
#include "plan/drift/drift.h"

namespace clusterctl::plan {
namespace {

// Such a node may need a cleanup, or may still be drained.
bool was_left_halfway(const Node& node) {
  const auto& status = node.status;
  if (has_condition(status, fleet::condition::kDirty) ||
      has_condition(status, fleet::condition::kNotCleaned))
    return true;
  const auto* unsure = find_condition(status, fleet::condition::kNeedsVerification);
  if (unsure && unsure->code == fleet::kUnsureAvailability) return true;
  return status.lifecycle == fleet::Lifecycle::kMaintenance &&
         (!status.maintenance || has_condition(status, fleet::condition::kFailed));
}

}  // namespace

std::string reason_to_converge(const Request& request, const Stage& check, const Node& node) {
  if (fleet::identity_block(node, false)) return "its identity is in doubt";
  if (was_left_halfway(node)) return "an earlier job on it did not finish";
  for (const std::string& service : node.status.applied->services) {
    if (!contains(check.services.at(node.id), service)) return service + " is no longer needed";
  }
  if (!request.services.empty() && !is_intact(&node))
    return "all of its services have to be verified";
  return "";
}

}  // namespace clusterctl::plan
