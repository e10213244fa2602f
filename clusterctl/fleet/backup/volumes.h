// The catalog of the backups of the services' volumes, and the rules that choose one.
// The backups lie in restic's repository, which only the playbooks open. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fleet/backup/backups.h"

namespace clusterctl::fleet {

// This secret has the passwords of the repositories. None is ever deleted.
inline constexpr const char* kVolumeSecret = "backup.volume-password";

struct SavedVolume {
  std::string kind, source;  // "volume" and its name, or "bind" and its path
  int64_t bytes = 0;
  std::string data;  // It stays through moves and restores, and changes with an empty start.
  // Data without folders has one. It changes when none of the main files is left, which is a wipe
  // for most programs, and the usual way of saving for some.
  std::string generation = {};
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
  bool damaged = false;  // A restore or a check has found that out.
  bool missing = false;  // It has vanished from the destination before its time.
  std::string cause;     // the word of its BackupCause; release 1.1.0 has noted none
  std::map<std::string, std::string> lacks;  // by service, the data that no backup could take

  Time time() const { return Time(std::chrono::seconds(seconds)); }
  bool is_good() const { return read_back && !damaged && !missing; }
  bool is_scheduled() const { return cause == backup_word(BackupCause::kSchedule); }
  std::string key() const;  // It is unique in the catalog.
  bool operator==(const VolumeBackup&) const = default;
};

// Says how the backups of one service have fared.
struct VolumeService {
  std::string backup;         // the id of the last one that has all of its volumes
  std::string problem, hint;  // why a later one has failed
  std::string job;            // the one that has met this problem
  int tries = 0;              // the jobs that the schedule has started for it since `backup`
  std::optional<Time> tried;
  std::optional<std::chrono::seconds> every;  // its own interval, as the last look has shown it
  bool operator==(const VolumeService&) const = default;
};

struct VolumeCatalog {
  std::string job;  // the one that has listed the repositories
  std::vector<std::string> repositories;
  std::vector<VolumeBackup> backups;  // the newest first
  std::map<std::string, VolumeService> services;
  std::string failure;              // what that job has found lost or damaged
  std::vector<std::string> absent;  // the repositories that the destination has lacked since
  std::string unread;               // why the last look at the destination has failed
  bool stale = false;               // The repositories may hold other backups by now.

  // Returns true if the backup is good, and its repository has not been left for damage.
  bool trusts(const VolumeBackup& backup) const;
  bool operator==(const VolumeCatalog&) const = default;
};

// Returns the snapshot's catalog, or an empty one.
const VolumeCatalog& volumes_of(const Snapshot& snapshot);

std::string volume_repository_name(const std::string& password);

// Fails if this controller may not write to the destination.
Status check_may_write(const BackupPolicy& policy);

// Finds the backup to restore. `ref` is a prefix of its id and `node` a name; both may be empty.
Result<const VolumeBackup*> find_volume_backup(const Snapshot& snapshot, const std::string& service,
                                               const std::string& ref, const std::string& node);

// Returns the newest good backup of the service from that node, or null if its data has moved on.
const VolumeBackup* last_backup_from(const Snapshot& snapshot, const std::string& service,
                                     const std::string& node);
// Returns the command that restores this backup on the node `to`.
std::string restore_command(const Snapshot& snapshot, const std::string& service,
                            const VolumeBackup& backup, const std::string& to);
std::string node_restore_command(const std::string& from, const std::string& to);
// Returns a text such as "2026-11-30 10:26 UTC".
std::string minute_of(const VolumeBackup& backup);

// Returns the backups that a check or a removal means. `ref` is a prefix of an id, "latest",
// "missing", or empty for all that hold only these services. One of the two must be given.
Result<std::vector<const VolumeBackup*>> select_volume_backups(
    const VolumeCatalog& catalog, const std::vector<std::string>& services, const std::string& ref);
// Works like that, but a service alone means its latest backup, and nothing means none.
Result<std::vector<const VolumeBackup*>> select_to_check(const VolumeCatalog& catalog,
                                                         const std::vector<std::string>& services,
                                                         const std::string& ref);
// Returns a text such as "3 backups of db, wiki".
std::string describe_volume_backups(const std::vector<const VolumeBackup*>& backups);

// Describes the run that has listed the repositories.
struct VolumeRun {
  std::string job;
  std::vector<std::string> named = {};    // the services that it was limited to
  std::vector<std::string> not_due = {};  // those that it has passed over
  std::set<std::string> removed = {};     // the keys of the backups that it was to remove
  bool overlapped = false;                // Another run has listed them meanwhile.
};
// Returns the catalog after that run, which has written `listed` (docs/dev/run-contract.md).
Result<VolumeCatalog> catalog_after(const VolumeCatalog& before, const BackupPolicy& policy,
                                    const Json& listed, const VolumeRun& run);
// Notes which repositories the destination lacks. Returns what is newly lost, or "".
std::string note_absent_repositories(VolumeCatalog& catalog, std::vector<std::string> absent);
// Makes a text from a node fit for messages and commands.
std::string volume_text(const std::string& text);
void note_volume_problem(VolumeService& service, const std::string& job, const std::string& problem,
                         const std::string& hint);

Json volume_backup_view(const VolumeBackup& backup);
void convert(JsonFields& f, VolumeCatalog& catalog);

}  // namespace clusterctl::fleet
