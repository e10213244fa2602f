// The catalog of the backups of the services' volumes, and the rules that judge and choose them.
// The backups lie in restic's repository, which only the playbooks open. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "fleet/backup/backups.h"

namespace clusterctl::fleet {

// This secret is the password of the repository. It is never replaced or deleted.
inline constexpr const char* kVolumeSecret = "backup.volume-password";

struct SavedVolume {
  std::string kind, source;  // "volume" and its name, or "bind" and its path
  int64_t bytes = 0;
  std::string data;  // It stays through moves and restores, and changes with an empty start.
  bool operator==(const SavedVolume&) const = default;
};

// The volumes of one instant on one node. All backups that one job has made have its id.
struct VolumeBackup {
  std::string id, node, repository;
  int64_t seconds = 0;  // since 1970
  std::vector<std::string> services;
  std::vector<SavedVolume> volumes;
  int64_t bytes = 0, paused_ms = 0;
  bool read_back = false;
  bool damaged = false;  // A restore has found that out.

  Time time() const { return Time(std::chrono::seconds(seconds)); }
  bool is_good() const { return read_back && !damaged; }
  bool operator==(const VolumeBackup&) const = default;
};

// Says how the backups of one service have fared.
struct VolumeService {
  std::string backup;         // the id of the last one that has all of its volumes
  std::string problem, hint;  // why a later one has failed
  std::string job;            // the one that has met this problem
  int tries = 0;              // the jobs that the schedule has started for it since `backup`
  std::optional<Time> tried;
  bool operator==(const VolumeService&) const = default;
};

struct VolumeCatalog {
  std::string job;  // the one that has listed the repositories
  std::vector<std::string> repositories;
  std::vector<VolumeBackup> backups;  // the newest first
  std::map<std::string, VolumeService> services;
  bool operator==(const VolumeCatalog&) const = default;
};

// Returns the snapshot's catalog, or an empty one.
const VolumeCatalog& volumes_of(const Snapshot& snapshot);

std::string volume_repository_name(const std::string& password);

// Fails if this controller may not write to the destination.
Status check_may_write(const BackupPolicy& policy);

// Says for one service whether its volumes would come back.
struct VolumeVerdict {
  std::string service;
  std::optional<Time> time;  // of its last complete backup, if that is still good
  std::string lack;          // why that does not suffice; empty if it does
  std::string problem, hint;
};
std::vector<VolumeVerdict> judge_volumes(const Snapshot& snapshot,
                                         const std::vector<std::string>& services, Time now);
// Returns a text such as "12 of 13 services, oldest 3h02m; db lacks a good backup". `services` is
// empty while no look has listed them.
std::string summarize_volumes(const Snapshot& snapshot,
                              const std::optional<std::vector<std::string>>& services, Time now);
inline constexpr const char* kVolumesUnseen = "no look has listed the services with volumes yet";

// Returns those of the services that the schedule should back up by themselves now.
std::vector<std::string> volumes_due(const Snapshot& snapshot,
                                     const std::vector<std::string>& services, Time now);

// Finds the backup to restore. `ref` is a prefix of its id and `node` a name; both may be empty.
Result<const VolumeBackup*> find_volume_backup(const Snapshot& snapshot, const std::string& service,
                                               const std::string& ref, const std::string& node);

// Returns the newest good backup of the service from that node, or null if its data has moved on.
const VolumeBackup* last_backup_from(const Snapshot& snapshot, const std::string& service,
                                     const std::string& node);
// Returns the command that restores this backup on the node `to`.
std::string restore_command(const Snapshot& snapshot, const std::string& service,
                            const VolumeBackup& backup, const std::string& to);
// Returns a text such as "2026-11-30 10:26 UTC".
std::string minute_of(const VolumeBackup& backup);

// Returns the catalog after the job, whose run has written `listed` (docs/dev/run-contract.md).
// `named` has the services that it was limited to.
Result<VolumeCatalog> catalog_after(const VolumeCatalog& before, const Json& listed,
                                    const std::string& job, const std::vector<std::string>& named);
void note_volume_problem(VolumeService& service, const std::string& job, const std::string& problem,
                         const std::string& hint);

Json volume_backup_view(const VolumeBackup& backup);
void convert(JsonFields& f, VolumeCatalog& catalog);

}  // namespace clusterctl::fleet
