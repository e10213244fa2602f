#include "fleet/backup/sets.h"

#include <algorithm>
#include <map>

#include "base/time_json.h"

namespace clusterctl::fleet {
namespace {

std::set<std::string> copied_cluster_backups(const CopyProgress& copy) {
  std::set<std::string> out;
  for (const BackupSet& set : copy.written) {
    if (set.copied) out.insert(set.cluster_backups.begin(), set.cluster_backups.end());
  }
  return out;
}

}  // namespace

bool encrypts_backups(const BackupPolicy& policy, const Json& globals) {
  return !policy.recipients.empty() || globals.contains(kBackupPassphrase);
}

std::vector<std::string> cluster_backups_for_set(const Snapshot& snapshot) {
  const Backups& backups = backups_of(snapshot);
  const std::set<std::string> copied = copied_cluster_backups(backups.policy.copy);
  std::vector<std::string> out;
  std::set<std::string> covered;
  for (const Backup* backup : backups.newest_first()) {
    if (!backup->encrypted || backup->copied || backup->cause == BackupCause::kRecovery ||
        !(backup->usable() || copied.contains(backup->id)))
      continue;
    const size_t before = covered.size();
    for (const auto& [service, saved] : backup->services) covered.insert(service);
    if (covered.size() > before) out.push_back(backup->id);
  }
  return out;
}

bool needs_new_set(const Snapshot& snapshot, Time now) {
  const BackupPolicy& policy = backups_of(snapshot).policy;
  const CopyProgress& copy = policy.copy;
  if (copy.newest.id.empty() || copy.asked != copy.answered ||
      copy.newest.cluster_backups != cluster_backups_for_set(snapshot))
    return true;
  if (!policy.every) return false;
  // The controller is saved even while the cluster's backup fails, but that one gets time to end.
  const auto grace = std::min<std::chrono::seconds>(*policy.every / 2, std::chrono::hours(1));
  return now - copy.made > *policy.every + grace || copy.made - now > *policy.every;
}

std::set<std::string> expired_sets(const std::vector<BackupSet>& written, int keep) {
  std::set<std::string> out;
  if (keep <= 0) return out;
  const auto kept = static_cast<size_t>(keep);
  std::map<std::vector<std::string>, std::string> first_sets;
  size_t newer = 0;
  for (auto set = written.rbegin(); set != written.rend(); ++set) {
    if (!set->copied) continue;
    if (++newer > kept) out.insert(set->id);
    const bool counts = first_sets.size() < kept || first_sets.contains(set->cluster_backups);
    if (counts && !set->cluster_backups.empty()) first_sets[set->cluster_backups] = set->id;
  }
  for (const auto& [backups, id] : first_sets) out.erase(id);
  return out;
}

Json copy_progress_view(const BackupPolicy& policy) {
  return {{"folder", policy.to.folder},
          {"time", time_or_null(policy.copy.copied)},
          {"backups", copied_cluster_backups(policy.copy)},
          {"pending", policy.copy.asked != policy.copy.answered},
          {"trouble", policy.copy.trouble}};
}

}  // namespace clusterctl::fleet
