// Reads the body of POST /v1/discoveries. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "catalog/catalog.h"
#include "fleet/identity/found.h"
#include "fleet/snapshot.h"

namespace clusterctl::controller {

// One address to look at. If the machine is confirmed, its host key is pinned already.
struct Contact {
  fleet::FoundMachine machine;
  std::string fallback_jump;  // It is tried if the controller does not reach the machine directly.
};

struct DiscoveryRequest {
  std::vector<Contact> contacts;
  bool dry_run = false;
};

Result<DiscoveryRequest> parse_discovery(const Json& body, const catalog::Catalog& catalog,
                                         const fleet::Snapshot& fleet);

}  // namespace clusterctl::controller
