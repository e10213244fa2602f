// UCP as the swarm's external CA. The swarm lists one entry for each manager, and the stand-in also
// takes these entries for the members of UCP's stores.
#pragma once

#include <string>

#include "ddc/engine.h"
#include "ddc/tls.h"

namespace ucp {

// Makes this authority the swarm's own, and waits until the nodes that are up have followed.
void share_authority(const ddc::Engine& manager, const ddc::Identity& authority);

// Enters this manager, and removes the entries of former ones as long as the stores have a
// majority.
void update_entries(const ddc::Engine& manager, const std::string& address,
                    const std::string& authority);

// Returns false if half of the entries belong to machines that are off and no managers any more.
bool stores_have_majority(const ddc::Engine& manager);

// The program of ucp-cluster-root-ca signs the certificates of the swarm's nodes.
[[noreturn]] void run_signer();

}  // namespace ucp
