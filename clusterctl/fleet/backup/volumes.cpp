#include "fleet/backup/volumes.h"

#include <algorithm>
#include <format>

#include "base/digest.h"
#include "base/name_lists.h"
#include "base/strings.h"
#include "base/time.h"
#include "fleet/input_checks.h"

namespace clusterctl::fleet {
namespace {

using VolumeBackups = std::vector<const VolumeBackup*>;

bool is_dead_or_gone(const Snapshot& snapshot, const std::string& name) {
  const Node* node = snapshot.by_name(name);
  return !node || !node->status.applied || node->status.presence == Presence::kDisappeared;
}

std::string volume_list_hint(const std::string& service) {
  return std::format("`clusterctl cluster backups ls --volumes{}` lists them",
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
              std::format("backup {} has the data of {} from {}", id, service, brief_names(all)),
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
        std::format("nothing is copied to {}, because this controller does not know the newest "
                    "backup there",
                    policy.to.url),
        "if this is the controller to keep, run `clusterctl cluster backups copy --take-over`");
  }
  if (!policy.copy.restored) return {};
  return fail(
      Code::kConflict, "destination_failed",
      std::format("nothing is copied to {}, because this controller was restored", policy.to.url),
      "unless that was a drill, run `clusterctl cluster backups copy`");
}

std::string minute_of(const VolumeBackup& backup) {
  const std::string time = format_time(backup.time());
  return std::format("{} {} UTC", time.substr(0, 10), time.substr(11, 5));
}

std::string VolumeBackup::key() const {
  return join({id, node, join(services, ",")}, ":");
}

// The successor of NAME is NAME-2, then NAME-3.
bool VolumeCatalog::trusts(const VolumeBackup& backup) const {
  const std::string family = backup.repository.substr(0, backup.repository.find('-', 8)) + "-";
  const auto own = std::ranges::find(repositories, backup.repository);
  return backup.is_good() && std::none_of(own, repositories.end(), [&](const std::string& name) {
           return name != backup.repository && name.starts_with(family);
         });
}

Result<VolumeBackups> select_volume_backups(const VolumeCatalog& catalog,
                                            const std::vector<std::string>& services,
                                            const std::string& ref) {
  const auto is_named = [&](const std::string& name) { return contains(services, name); };
  std::map<std::string, std::string> latest;
  const auto is_meant = [&](const VolumeBackup& backup) {
    if (ref.empty()) return std::ranges::all_of(backup.services, is_named);
    if (!services.empty() && std::ranges::none_of(backup.services, is_named)) return false;
    if (ref == "missing") return backup.missing;
    if (ref != "latest") return backup.id.starts_with(ref);
    return backup.is_good() && std::ranges::count_if(backup.services, [&](const std::string& name) {
                                 return latest.emplace(name, backup.id).first->second == backup.id;
                               }) > 0;
  };
  VolumeBackups out;
  for (const VolumeBackup& backup : catalog.backups) {
    if (!backup.services.empty() && is_meant(backup)) out.push_back(&backup);
  }
  const std::string hint = volume_list_hint(services.size() == 1 ? services[0] : "");
  if (out.empty()) {
    return fail(
        Code::kNotFound, "no_such_backup",
        std::format(
            "there is no backup {}of the volumes{}", ref.empty() ? "" : shown(ref) + " ",
            services.empty() ? "" : (ref.empty() ? " of only " : " of ") + brief_names(services)),
        hint);
  }
  const auto has_other_id = [&](const VolumeBackup* one) { return one->id != out[0]->id; };
  if (!ref.empty() && out[0]->id.starts_with(ref) && std::ranges::any_of(out, has_other_id))
    return fail(Code::kInvalid, "ambiguous", shown(ref) + " matches several backups", hint);
  return out;
}

Result<VolumeBackups> select_to_check(const VolumeCatalog& catalog,
                                      const std::vector<std::string>& services,
                                      const std::string& ref) {
  if (services.empty() && ref.empty()) return VolumeBackups();
  return select_volume_backups(catalog, services, ref.empty() ? "latest" : ref);
}

std::string describe_volume_backups(const VolumeBackups& backups) {
  std::set<std::string> services;
  for (const VolumeBackup* one : backups)
    services.insert(one->services.begin(), one->services.end());
  return std::format("{} backup{} of {}", backups.size(), backups.size() == 1 ? "" : "s",
                     brief_names({services.begin(), services.end()}));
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
                std::format("{} has no {}{}", service,
                            ref.empty() ? "good backup of its volumes" : "backup " + shown(ref),
                            from.empty() ? "" : " from " + shown(from)),
                volume_list_hint(fitting.empty() && ref.empty() ? "" : service));
  };
  const auto newest = std::ranges::find_if(fitting, will_do);
  if (newest == fitting.end()) return none(node);
  const std::string& id = (*newest)->id;
  if (!ref.empty() && std::ranges::any_of(fitting, [&](auto* one) { return one->id != id; })) {
    return fail(Code::kInvalid, "ambiguous",
                std::format("{} matches several backups of {}", shown(ref), service),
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

std::string node_restore_command(const std::string& from, const std::string& to) {
  return std::format("clusterctl workload restore --from {} --to {}", from, to);
}

std::string restore_command(const Snapshot& snapshot, const std::string& service,
                            const VolumeBackup& backup, const std::string& to) {
  const bool is_default =
      find_volume_backup(snapshot, service, "", "").value_or(nullptr) == &backup;
  return std::format("clusterctl workload restore {} --to {}{}", service, to,
                     is_default ? "" : " --from " + backup.node);
}

}  // namespace clusterctl::fleet
