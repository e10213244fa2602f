// Finds the failure domains that hold the managers' majority or the whole registry.
#include "plan/rules/shared_chassis.h"

#include "health/finders.h"

namespace clusterctl::health {

void find_shared_chassis(const Facts& facts, Findings& out) {
  for (const plan::SharedDomain& one : plan::shared_domains(facts.fleet, facts.catalog)) {
    for (const fleet::Node* node : one.nodes) {
      // A request is shown as a command of its own.
      out.push_back({.code = code::kSharedChassis,
                     .node = node,
                     .message = one.message,
                     .subject = one.who,
                     .advice = one.request.is_object() ? one.advice : one.hint(),
                     .request = one.request});
    }
  }
}

}  // namespace clusterctl::health
