// These functions judge the backups of the services that hold data now. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "fleet/backup/backups.h"
#include "plan/context.h"

namespace clusterctl::plan {

// Returns the services whose newest backup needs a key that the policy no longer has.
std::vector<std::string> services_with_former_key(const fleet::Snapshot& snapshot,
                                                  const catalog::Catalog& catalog);

// Returns the services whose last usable backup has turned out to be damaged.
std::vector<std::string> services_with_damaged_backup(const fleet::Snapshot& snapshot,
                                                      const catalog::Catalog& catalog);

// Returns the member `backup` of the status, or null if no service holds data. Each service has a
// newest backup that has passed, and it describes the oldest of those.
Json backup_status_view(const fleet::Snapshot& snapshot, const catalog::Catalog& catalog);

// Returns the advice for a restore whose backup lacks `service`. It names the newest backup that
// holds the data of that service and of the scheduler, or is `otherwise`.
std::string advise_backup_with(const Context& context, const std::string& service,
                               std::string otherwise);

}  // namespace clusterctl::plan
