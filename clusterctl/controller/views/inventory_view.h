// The commissioned nodes as a dynamic inventory of Ansible, in the format of `--list`.
// docs/ansible.md lists its groups and variables. The functions are pure.
#pragma once

#include <string>

#include "base/json.h"
#include "catalog/catalog.h"
#include "controller/state/change.h"

namespace clusterctl::controller {

// Secrets remain references. `pki_dir` is the directory of the cluster's certificate authority on
// this host.
Json inventory_view(const State& state, const catalog::Catalog& catalog,
                    const std::string& pki_dir);

// This one lacks the group clusterctl_targets too, so that our playbooks cannot set the nodes back
// to the defaults of the missing variables.
Json inventory_without_variables(const State& state, const catalog::Catalog& catalog);

}  // namespace clusterctl::controller
