#include "fleet/backup/backups.h"

#include <algorithm>
#include <format>
#include <tuple>

#include "base/strings.h"
#include "base/time.h"
#include "fleet/input_checks.h"

namespace clusterctl::fleet {
namespace {

constexpr size_t kShortestBackupPrefix = 4;
constexpr const char* kBackupListHint = "`clusterctl cluster backups` lists them";

Result<const Backup*> latest_backup(const Backups& backups) {
  for (const Backup* backup : backups.newest_first()) {
    if (backup->usable() && backup->cause != BackupCause::kRecovery) return backup;
  }
  return fail(Code::kNotFound, "no_such_backup", "there is no usable backup of the cluster's data",
              "`clusterctl cluster backups` lists them, and names the folder for your own copies");
}

bool is_own_backup_of(const Snapshot& snapshot, const Backup& backup, const std::string& service) {
  return backup.cluster_id == snapshot.cluster.id && backup.cause != BackupCause::kRecovery &&
         backup.services.contains(service);
}

}  // namespace

bool Backup::verified() const {
  return std::ranges::any_of(services, [](const auto& entry) { return entry.second.verified(); });
}

std::vector<const Backup*> Backups::newest_first() const {
  std::vector<const Backup*> out;
  out.reserve(all.size());
  for (const auto& [id, backup] : all) out.push_back(&backup);
  std::ranges::sort(out, [](const Backup* a, const Backup* b) {
    return std::tie(a->time, a->id) > std::tie(b->time, b->id);
  });
  return out;
}

const Backups& backups_of(const Snapshot& snapshot) {
  static const Backups kNoBackups;
  return snapshot.backups ? *snapshot.backups : kNoBackups;
}

Result<const Backup*> find_backup(const Backups& backups, std::string_view ref) {
  if (ref == "latest") return latest_backup(backups);
  if (const auto exact = backups.all.find(std::string(ref)); exact != backups.all.end())
    return &exact->second;
  std::vector<const Backup*> matches;
  for (const auto& [id, backup] : backups.all) {
    if (backup.file == ref) return &backup;
    if (ref.size() >= kShortestBackupPrefix && id.starts_with(ref)) matches.push_back(&backup);
  }
  if (matches.size() == 1) return matches[0];
  if (matches.empty()) {
    return fail(Code::kNotFound, "no_such_backup", std::format("there is no backup {}", shown(ref)),
                kBackupListHint);
  }
  return fail(Code::kInvalid, "ambiguous",
              std::format("{} matches {} backups", shown(ref), matches.size()), kBackupListHint);
}

Result<const Backup*> find_usable_backup(const Snapshot& snapshot, std::string_view ref) {
  auto found = find_backup(backups_of(snapshot), ref);
  if (!found || (*found)->usable()) return found;
  const Backup& backup = **found;
  if (backup.state == BackupState::kMissing) {
    return fail(
        Code::kConflict, "backup_missing",
        std::format("the file of backup {} is missing", backup.id),
        backup.encrypted && !backup.copied && !backups_of(snapshot).policy.to.url.empty()
            ? std::format("`clusterctl cluster backups retrieve {}` fetches its copy", backup.id)
            : std::format("copy {} into the folder that `clusterctl cluster backups` names",
                          backup.file));
  }
  return fail(Code::kConflict, "backup_damaged",
              std::format("backup {} is damaged: {}", backup.id, backup.problem),
              "copy it again, or use another backup");
}

std::string describe_backup(const Backup& backup, std::optional<Time> now) {
  std::vector<std::string> services;
  services.reserve(backup.services.size());
  for (const auto& [name, saved] : backup.services) services.push_back(name);
  const std::string time = format_time(backup.time);
  const auto age =
      std::chrono::floor<std::chrono::seconds>(now.value_or(backup.time) - backup.time);
  return std::format("backup {} of {} {} UTC ({}{}{})", backup.id, time.substr(0, 10),
                     time.substr(11, 5), now ? format_duration(age) + " old; " : "",
                     services.empty() ? "its services are not known yet" : join(services, ", "),
                     backup.encrypted ? "; encrypted" : "");
}

Status check_backup_key(const Snapshot& snapshot, const Backup& backup, const Json& job_vars) {
  const bool has_key = std::ranges::any_of(kBackupKeyVariables, [&](const char* name) {
    return job_vars.contains(name) || snapshot.globals.contains(name);
  });
  if (!backup.encrypted || backup.sealed || has_key) return {};
  return fail(Code::kConflict, "backup_key_missing",
              std::format("backup {} is encrypted, and no key is given", backup.id),
              "pass --identity or --passphrase-file, or set the secret variable backup_identity "
              "or backup_passphrase");
}

const Backup* newest_backup_of(const Snapshot& snapshot, const std::string& service) {
  for (const Backup* backup : backups_of(snapshot).newest_first()) {
    if (backup->usable() && is_own_backup_of(snapshot, *backup, service)) return backup;
  }
  return nullptr;
}

const Backup* newest_good_backup_of(const Snapshot& snapshot, const std::string& service,
                                    bool verified) {
  for (const Backup* backup : backups_of(snapshot).newest_first()) {
    if (backup->state == BackupState::kOk && is_own_backup_of(snapshot, *backup, service) &&
        (!verified || backup->services.at(service).verified()))
      return backup;
  }
  return nullptr;
}

}  // namespace clusterctl::fleet
