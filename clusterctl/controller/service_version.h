// The version of a service after all of its nodes were upgraded. Belongs under the controller's
// mutex.
#pragma once

#include "catalog/catalog.h"
#include "controller/change.h"

namespace clusterctl::controller {

// While a service-upgrade goes on, each node has the wanted version in a spec of its own, so that
// one that fails can get the old version back. When the last node is done, the version becomes the
// cluster's global variable, which nodes that come later get as well, and leaves the specs. Adds
// that to `change`, which may hold newer records than `now`; nothing while a node that could be
// upgraded still has another version.
void settle_version(const State& now, const catalog::Catalog& catalog, const job::Job& job,
                    Change& change);

}  // namespace clusterctl::controller
