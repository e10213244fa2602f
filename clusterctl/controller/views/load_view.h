// The JSON view of the nodes' use of processor, memory and disks (openapi.json). It is pure.
#pragma once

#include <vector>

#include "base/json.h"
#include "catalog/catalog.h"
#include "fleet/looked.h"
#include "fleet/node.h"
#include "look/load.h"

namespace clusterctl::controller {

// Returns the body of GET /v1/load, before paging. It leaves out nodes without figures.
Json load_view(std::vector<const fleet::Node*> nodes, const look::Loads& loads,
               const fleet::Looked& looked, const catalog::Catalog& catalog, Time now);

}  // namespace clusterctl::controller
