// Plans how the services that run on the scheduler, UCP and DTR, come back after a loss.
// Only their vendor's tools can restore them. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "fleet/backup/backups.h"
#include "plan/context.h"

namespace clusterctl::plan {

// A stage with this variable reads that backup, although its request names none.
inline constexpr const char* kFallbackBackup = "clusterctl_fallback_backup";

// Such a service has its stores on the managers, and the stage `reinstall` restores it.
bool is_reinstalled(const catalog::Service& service);
// Such a service has its members on workers, and the stage `repair` brings it back.
bool is_repaired(const catalog::Service& service);

using ServiceTest = bool (*)(const catalog::Service&);
// Returns the services of these nodes that pass the test, in provisioning order.
std::vector<std::string> carried_services(const Context& context, const NodeList& nodes,
                                          ServiceTest wanted);
NodeList carriers_among(const Context& context, NodeList nodes, ServiceTest wanted);

// Returns clusterctl_saved (docs/dev/run-contract.md).
Json saved_variables(const fleet::Backup& backup);

// Says what the stage `reinstall` interrupts and what it does not bring back.
void note_reinstall(const std::string& service, Plan& plan);
void note_repair(const std::string& service, Plan& plan);

// Returns true if the request names only machines of the registry, so that the managers stay.
bool restores_only_registry(const Context& context);
Result<Plan> plan_registry_restore(const Context& context);

}  // namespace clusterctl::plan
