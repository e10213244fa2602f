// The names of UCP's users. They lie in a volume of the managers and not in the swarm, so after the
// loss of all managers only a backup of UCP has them.
#pragma once

#include <set>
#include <string>

#include "ucp/cluster.h"

namespace ucp {

using Accounts = std::set<std::string>;

inline constexpr const char* kAccountsFile = "accounts.json";

// These two work on all managers that are up.
Accounts read_accounts(const ddc::Engine& manager, const ProxyAccess& access);
void write_accounts(const ddc::Engine& manager, const ProxyAccess& access,
                    const Accounts& accounts);

}  // namespace ucp
