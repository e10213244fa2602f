// Changes the cluster's name and policies.
// Any thread may call it.
#pragma once

#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"
#include "controller/state/request_options.h"
#include "fleet/snapshot.h"

namespace clusterctl::controller {

class Core;

class ClusterSettings {
 public:
  explicit ClusterSettings(Core& core) : core_(core) {}

  // Applies a JSON merge patch of the name and the policies. A dry run returns the result without
  // storing it.
  Result<fleet::Cluster> patch(const Json& patch, const IfMatch& if_match, const Caller& caller,
                               bool dry_run = false);

 private:
  Core& core_;
};

}  // namespace clusterctl::controller
