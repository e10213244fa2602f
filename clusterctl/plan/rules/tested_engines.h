// Warns of engines on whose private swarm files the role `swarm` has not been tested.
// Pure; any thread.
#pragma once

#include "fleet/backup/backups.h"
#include "plan/context.h"

namespace clusterctl::plan {

// Judges the engine that the manager has last reported. An unknown version draws no warning.
void warn_of_untested_engine(const Node& manager, Plan& plan);

// Judges the engine that wrote the backup, and the one that the new managers are to get.
void warn_of_untested_restore(const Context& context, const fleet::Backup& backup, Plan& plan);

}  // namespace clusterctl::plan
