// The parts of `cluster backups` that are about volumes. Single-threaded.
#pragma once

#include <string>
#include <vector>

#include "cli/session.h"

namespace clusterctl::cli {

// These list the backups, or the services with data. An empty `service` means all.
Result<int> list_volume_backups(Session& session, const std::string& service);
Result<int> list_services_with_data(Session& session, const std::string& service);
Result<int> list_old_copies(Session& session);

// Warns of the services whose data has shrunk or begun anew.
void note_volume_losses(Session& session);

// Returns true if the word names backups of volumes, or an old copy.
bool is_volume_id(Session& session, const std::string& word);

// An empty `service` means any.
bool has_volume_backups(Session& session, const std::string& service);

struct VolumeTidying {
  bool removes = false;  // Otherwise it checks.
  bool plan = false, yes = false;
};
// Runs a job for each id among `words`, or else one. The other words are services.
Result<int> tidy_volumes(Session& session, const std::vector<std::string>& words,
                         const VolumeTidying& how);

}  // namespace clusterctl::cli
