#include "controller/backup/volume_watch.h"

#include <algorithm>
#include <map>

#include "controller/state/edit.h"
#include "fleet/backup/volumes.h"

namespace clusterctl::controller {
namespace {

// restic cannot open a repository without its file `config`.
Result<std::vector<std::string>> absent_repositories(backup::Destination& there,
                                                     const std::string& folder,
                                                     const std::vector<std::string>& names) {
  const auto top = there.list(folder);
  if (!top) return fail(top.error());
  std::vector<std::string> out;
  for (const std::string& name : names) {
    const auto inner = top->folders.contains(name) ? there.list(folder + "/" + name)
                                                   : Result<backup::Listing>(backup::Listing());
    if (!inner) return fail(inner.error());
    if (!inner->files.contains("config")) out.push_back(name);
  }
  return out;
}

// Each volume of a backup is a file in the folder `snapshots`. The next listing says which are
// gone.
bool lacks_snapshots(backup::Destination& there, const std::string& folder,
                     const fleet::VolumeCatalog& catalog) {
  std::map<std::string, size_t> wanted;
  for (const fleet::VolumeBackup& backup : catalog.backups) {
    if (!backup.missing) wanted[backup.repository] += backup.volumes.size();
  }
  return std::ranges::any_of(wanted, [&](const auto& entry) {
    const auto listing = there.list(folder + "/" + entry.first + "/snapshots");
    return listing && listing->files.size() < entry.second;
  });
}

}  // namespace

bool watch_volume_repositories(Core& core, backup::Destination& there,
                               const fleet::BackupDestination& to, const std::stop_token& stop) {
  const auto before = core.fleet();
  if (fleet::volumes_of(*before).backups.empty()) return true;
  const auto absent =
      absent_repositories(there, to.folder, fleet::volumes_of(*before).repositories);
  const bool has_shrunk =
      absent && absent->empty() && lacks_snapshots(there, to.folder, fleet::volumes_of(*before));
  Edit edit(core, Caller::daemon("backups"));
  const auto snapshot = edit.fleet();
  fleet::VolumeCatalog catalog = fleet::volumes_of(*snapshot);
  // A job that has listed the repositories meanwhile knows better.
  if (stop.stop_requested() || catalog.job != fleet::volumes_of(*before).job ||
      fleet::backups_of(*snapshot).policy.to != to)
    return true;
  catalog.unread = absent ? "" : fleet::volume_text(absent.error().message);
  const std::string lost = absent ? note_absent_repositories(catalog, *absent) : "";
  catalog.stale = catalog.stale || has_shrunk;
  if (!lost.empty()) edit.change.add_event("backup.damaged", "", "", lost);
  if (catalog == fleet::volumes_of(*snapshot)) return absent.has_value();
  edit.change.volume_catalog = std::make_shared<fleet::VolumeCatalog>(std::move(catalog));
  return edit.commit() && absent;
}

}  // namespace clusterctl::controller
