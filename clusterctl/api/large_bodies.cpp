#include "api/large_bodies.h"

namespace clusterctl::api {

http::BodyLimit body_limit(const Auth& auth, const http::Request& head) {
  constexpr size_t kInventoryBytes = 16 << 20;
  const bool takes_inventory = head.method == "POST" && (head.target == "/v1/plans" ||
                                                         head.target == "/v1/inventory/import");
  if (!takes_inventory || !auth.check(head))
    return {0, "only an import or a plan may be larger, and only with valid credentials"};
  return {kInventoryBytes,
          "split the inventory into several files, or move variables that all nodes share to the "
          "globals"};
}

}  // namespace clusterctl::api
