// Says which services a hint lists. Internal to this room; pure.
#pragma once

#include <algorithm>

#include "plan/context.h"

namespace clusterctl::plan {

// Returns false for a service that the cluster's choices rule out, such as UCP in a plain swarm.
inline bool is_offered_service(const Context& context, const catalog::Service& service) {
  const catalog::Catalog& catalog = context.catalog();
  return std::ranges::none_of(
      catalog.unmet(service, context.snapshot().globals),
      [&](const std::string& variable) { return catalog.choices().contains(variable); });
}

}  // namespace clusterctl::plan
