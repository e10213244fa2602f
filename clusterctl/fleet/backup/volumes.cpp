#include "fleet/backup/volumes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/digest.h"
#include "base/name_lists.h"
#include "base/strings.h"
#include "base/time.h"
#include "fleet/backup/keys.h"
#include "fleet/backup/policy.h"
#include "fleet/input_checks.h"

namespace clusterctl::fleet {
namespace {

using VolumeBackups = std::vector<const VolumeBackup*>;

const VolumeService& volume_service(const VolumeCatalog& catalog, const std::string& name) {
  static const VolumeService kNeverTried;
  const auto found = catalog.services.find(name);
  return found == catalog.services.end() ? kNeverTried : found->second;
}

std::optional<Time> time_of_complete_backup(const VolumeCatalog& catalog, const std::string& name) {
  const std::string& id = volume_service(catalog, name).backup;
  std::optional<Time> out;
  for (const VolumeBackup& backup : catalog.backups) {
    if (backup.id != id || !contains(backup.services, name)) continue;
    if (!backup.is_good()) return std::nullopt;
    out = std::min(backup.time(), out.value_or(Time::max()));
  }
  return out;
}

bool is_dead_or_gone(const Snapshot& snapshot, const std::string& name) {
  const Node* node = snapshot.by_name(name);
  return !node || !node->status.applied || node->status.presence == Presence::kDisappeared;
}

std::string volume_list_hint(const std::string& service) {
  return fmt::format("`clusterctl cluster backups ls --volumes{}` lists them",
                     service.empty() ? "" : " " + service);
}

// Each node of a service has data of its own, and only the loss of one says which is meant.
Result<std::string> node_to_restore(const Snapshot& snapshot, const VolumeBackups& backups,
                                    const std::string& id, const std::string& service) {
  std::vector<std::string> all, dead;
  for (const VolumeBackup* backup : backups) {
    if (backup->id != id) continue;
    all.push_back(backup->node);
    if (is_dead_or_gone(snapshot, backup->node)) dead.push_back(backup->node);
  }
  if (all.size() == 1 || dead.size() == 1) return all.size() == 1 ? all[0] : dead[0];
  return fail(Code::kConflict, "source_unknown",
              fmt::format("backup {} has the data of {} from {}", id, service, brief_names(all)),
              "name the node whose data should come back with --from");
}

bool shares_data(const VolumeBackup& a, const VolumeBackup& b) {
  return std::ranges::any_of(a.volumes, [&](const SavedVolume& volume) {
    return std::ranges::count(b.volumes, volume.data, &SavedVolume::data) > 0;
  });
}

}  // namespace

const VolumeCatalog& volumes_of(const Snapshot& snapshot) {
  static const VolumeCatalog kNoVolumes;
  const auto& catalog = backups_of(snapshot).volumes;
  return catalog ? *catalog : kNoVolumes;
}

std::string volume_repository_name(const std::string& password) {
  return "volumes-" + sha256_hex("clusterctl volumes\n" + password).substr(0, 8);
}

Status check_may_write(const BackupPolicy& policy) {
  if (!policy.copy.foreign.empty()) {
    return fail(
        Code::kConflict, "destination_failed",
        fmt::format("nothing is copied to {}, because this controller does not know the newest "
                    "backup there",
                    policy.to.url),
        "if this is the controller to keep, run `clusterctl cluster backups copy --take-over`");
  }
  if (!policy.copy.restored) return {};
  return fail(
      Code::kConflict, "destination_failed",
      fmt::format("nothing is copied to {}, because this controller was restored", policy.to.url),
      "unless that was a drill, run `clusterctl cluster backups copy`");
}

std::string minute_of(const VolumeBackup& backup) {
  const std::string time = format_time(backup.time());
  return fmt::format("{} {} UTC", time.substr(0, 10), time.substr(11, 5));
}

std::vector<VolumeVerdict> judge_volumes(const Snapshot& snapshot,
                                         const std::vector<std::string>& services, Time now) {
  const BackupPolicy& policy = backups_of(snapshot).policy;
  const VolumeCatalog& catalog = volumes_of(snapshot);
  const bool has_key = policy.copy.volume_key == present_backup_key(snapshot);
  const Status may_write = check_may_write(policy);
  std::vector<VolumeVerdict> out;
  for (const std::string& name : services) {
    const VolumeService& known = volume_service(catalog, name);
    VolumeVerdict one{name, time_of_complete_backup(catalog, name), "", known.problem, known.hint};
    if (!one.time) {
      one.lack = known.backup.empty()
                     ? name + " has no backup"
                     : fmt::format("the last backup of {} is damaged or gone", name);
    } else if (policy.every && now - *one.time > allowed_backup_age(policy)) {
      one.lack = fmt::format("the last backup of {} is from {}Z", name,
                             format_time(*one.time).substr(0, 16));
    } else if (!has_key) {
      one.lack = "the key of the volumes' backups has not reached " + policy.to.url;
      one.hint = "`clusterctl cluster backups copy` writes it";
    }
    if (!may_write && !one.lack.empty()) {
      one.problem = may_write.error().message;
      one.hint = may_write.error().hint;
    }
    out.push_back(std::move(one));
  }
  return out;
}

std::string summarize_volumes(const Snapshot& snapshot,
                              const std::optional<std::vector<std::string>>& services, Time now) {
  if (!services) return kVolumesUnseen;
  if (services->empty()) return "no service has volumes to back up";
  std::vector<std::string> lacking, failed;
  Time oldest = now;
  for (const VolumeVerdict& one : judge_volumes(snapshot, *services, now)) {
    if (!one.lack.empty()) {
      lacking.push_back(one.service);
      continue;
    }
    oldest = std::min(oldest, one.time.value_or(now));
    if (!one.problem.empty()) failed.push_back(one.service);
  }
  const size_t good = services->size() - lacking.size();
  std::string out = fmt::format("{} of {} service{} backed up", good, services->size(),
                                services->size() == 1 ? "" : "s");
  if (good > 0)
    out += ", oldest " + format_duration(std::chrono::floor<std::chrono::seconds>(now - oldest));
  if (!lacking.empty()) out += "; no good backup of " + brief_names(lacking);
  if (!failed.empty()) out += "; the last try has failed for " + brief_names(failed);
  return out;
}

std::vector<std::string> volumes_due(const Snapshot& snapshot,
                                     const std::vector<std::string>& services, Time now) {
  const BackupPolicy& policy = backups_of(snapshot).policy;
  if (!policy.volumes || !policy.every || !check_may_write(policy)) return {};
  const VolumeCatalog& catalog = volumes_of(snapshot);
  // The whole backup gets time to come, and this one still comes before the warning.
  const std::chrono::seconds late = (*policy.every + allowed_backup_age(policy)) / 2;
  std::vector<std::string> out;
  for (const std::string& name : services) {
    const VolumeService& known = volume_service(catalog, name);
    const auto time = time_of_complete_backup(catalog, name);
    const bool waits = known.tried && *known.tried <= now &&
                       now < *known.tried + pause_after_tries(policy, known.tries);
    if (!waits && (!time || now - *time > late || !known.problem.empty())) out.push_back(name);
  }
  return out;
}

Result<const VolumeBackup*> find_volume_backup(const Snapshot& snapshot, const std::string& service,
                                               const std::string& ref, const std::string& node) {
  VolumeBackups fitting;
  for (const VolumeBackup& backup : volumes_of(snapshot).backups) {
    if (contains(backup.services, service) && backup.id.starts_with(ref) &&
        (node.empty() || backup.node == node))
      fitting.push_back(&backup);
  }
  const auto will_do = [&](const VolumeBackup* one) { return !ref.empty() || one->is_good(); };
  const auto none = [&](const std::string& from) {
    return fail(Code::kNotFound, "no_such_backup",
                fmt::format("{} has no {}{}", service,
                            ref.empty() ? "good backup of its volumes" : "backup " + shown(ref),
                            from.empty() ? "" : " from " + shown(from)),
                volume_list_hint(fitting.empty() && ref.empty() ? "" : service));
  };
  const auto newest = std::ranges::find_if(fitting, will_do);
  if (newest == fitting.end()) return none(node);
  const std::string& id = (*newest)->id;
  if (!ref.empty() && std::ranges::any_of(fitting, [&](auto* one) { return one->id != id; })) {
    return fail(Code::kInvalid, "ambiguous",
                fmt::format("{} matches several backups of {}", shown(ref), service),
                volume_list_hint(service));
  }
  const auto from = node_to_restore(snapshot, fitting, id, service);
  if (!from) return fail(from.error());
  for (const VolumeBackup* backup : fitting) {
    if (backup->node == *from && will_do(backup)) return backup;
  }
  return none(*from);
}

const VolumeBackup* last_backup_from(const Snapshot& snapshot, const std::string& service,
                                     const std::string& node) {
  VolumeBackups newer;
  for (const VolumeBackup& backup : volumes_of(snapshot).backups) {
    if (!backup.is_good() || !contains(backup.services, service)) continue;
    if (backup.node != node) {
      newer.push_back(&backup);
      continue;
    }
    const auto continues_it = [&](const VolumeBackup* other) {
      return other->id != backup.id && shares_data(*other, backup);
    };
    return std::ranges::any_of(newer, continues_it) ? nullptr : &backup;
  }
  return nullptr;
}

std::string restore_command(const Snapshot& snapshot, const std::string& service,
                            const VolumeBackup& backup, const std::string& to) {
  const bool is_default =
      find_volume_backup(snapshot, service, "", "").value_or(nullptr) == &backup;
  return fmt::format("clusterctl workload restore {} --to {}{}", service, to,
                     is_default ? "" : " --from " + backup.node);
}

}  // namespace clusterctl::fleet
