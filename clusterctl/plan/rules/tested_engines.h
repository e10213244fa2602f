// Warns of versions of the engine that may cause trouble.
// Some are known not to work together, and the role `swarm` has not been tested on the private
// swarm files of others. Pure; any thread.
#pragma once

#include "fleet/backup/backups.h"
#include "plan/context.h"

namespace clusterctl::plan {

// Judges the engine that the manager has last reported. An unknown version draws no warning.
void warn_of_untested_engine(const Node& manager, Plan& plan);

// Warns if an upgrade of `engine` mixes versions between which encrypted overlays do not work.
void warn_of_encrypted_overlays(const Context& context, const std::string& engine, Plan& plan);

// Judges the engine that wrote the backup, and the one that the new managers are to get.
void warn_of_untested_restore(const Context& context, const fleet::Backup& backup, Plan& plan);

}  // namespace clusterctl::plan
