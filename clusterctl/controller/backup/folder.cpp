#include "controller/backup/folder.h"

#include <sys/stat.h>

#include <algorithm>
#include <format>
#include <set>
#include <utility>
#include <vector>

#include "backup/age.h"
#include "backup/cluster_archive.h"
#include "base/log.h"
#include "base/names.h"
#include "base/strings.h"
#include "controller/backup/sealing.h"
#include "fleet/backup/keys.h"

namespace clusterctl::controller {
namespace {

constexpr const char* kBackupWorkFolder = ".work";
constexpr uint64_t kSpaceLeftForStore = uint64_t{16} << 20;

std::vector<std::string> names_in_folder(const fs::path& folder) {
  std::vector<std::string> out;
  std::error_code ec;
  for (fs::directory_iterator it(folder, ec), end; !ec && it != end; it.increment(ec))
    out.push_back(it->path().filename().string());
  std::ranges::sort(out);
  return out;
}

// Returns the name without its ending, or "" if it is not that of an archive.
std::string archive_stem(const std::string& file) {
  if (!is_version(file)) return "";  // That rule admits only short names that are safe in a URL.
  for (const std::string_view end : {".tar.age", ".tar.sealed", ".tar", ".age"}) {
    if (file.ends_with(end)) return file.substr(0, file.size() - end.size());
  }
  return "";
}

// A copied archive that is encrypted shows its time only in its name.
void describe_copied(const Core& core, fleet::Backup& backup) {
  const fs::path path = backup_path(core, backup);
  fleet::Backup found;
  found.time = ulid_time(archive_stem(backup.file))
                   .value_or(Time(std::chrono::milliseconds(backup.modified / 1'000'000)));
  const bool locked = backup::is_age_file(path);
  const bool sealed = locked && backup.file.ends_with(kSealedEnding);
  const backup::AgeKeys keys = sealed ? sealing_identities(core) : backup::AgeKeys();
  if (!locked || sealed) {
    const auto read =
        backup::read_cluster_manifest(path, keys).and_then(fleet::backup_from_manifest);
    if (read) found = *read;
    if (!read) found.problem = read.error().message;
    if (!read && contains({"needs_key", "wrong_key"}, read.error().reason))
      found.problem = "it needs the sealing key of the controller that made it";
  }
  found.encrypted = locked && !sealed;
  found.sealed = sealed;
  if (const auto in = sealed ? backup::AgeReader::open(path, keys) : fail(Error()))
    found.clear_bytes = in->size();
  found.state =
      found.problem.empty() ? fleet::BackupState::kUnchecked : fleet::BackupState::kDamaged;
  found.id = backup.id;
  found.file = backup.file;
  found.bytes = backup.bytes;
  found.modified = backup.modified;
  found.copied = true;
  backup = std::move(found);
}

// A download of a sealed archive is the tar file inside, which may be put back in its place.
std::optional<fleet::Backup> as_downloaded(const Core& core, fleet::Backup backup) {
  if (!backup.only_sealed()) return std::nullopt;
  backup.file = backup.id + ".tar";
  if (!stat_backup(core, backup) || backup.bytes != backup.clear_bytes) return std::nullopt;
  backup.sealed = false;
  backup.clear_bytes = 0;
  backup.sha256 = std::exchange(backup.clear_sha256, "");
  backup.state = fleet::BackupState::kUnchecked;
  backup.problem.clear();
  return backup;
}

// Returns the record as its file makes it, or nullopt for a copy that was taken away again.
std::optional<fleet::Backup> rescanned_backup(const Core& core, const fleet::Backup& known) {
  fleet::Backup now = known;
  if (!stat_backup(core, now)) {
    if (known.copied) return std::nullopt;
    if (auto fetched = as_downloaded(core, known)) return fetched;
    now.state = fleet::BackupState::kMissing;
    now.modified = 0;
    now.problem.clear();
    return now;
  }
  const bool awaits_key = known.copied && known.sealed && known.services.empty();
  if (now.modified == known.modified && now.bytes == known.bytes && !awaits_key) return now;
  if (known.copied) {
    describe_copied(core, now);
    return now;
  }
  const bool whole = now.bytes == known.bytes;
  now.problem = whole ? "" : std::format("it has {} bytes instead of {}", now.bytes, known.bytes);
  now.state = whole ? fleet::BackupState::kUnchecked : fleet::BackupState::kDamaged;
  now.bytes = known.bytes;
  return now;
}

// A job gives its archive the id of a run, and stores the record just after the file.
bool is_being_packed(const State& state, const std::string& id) {
  return std::ranges::any_of(state.jobs, [&](const auto& entry) {
    return !job::is_final(entry.second->state) &&
           std::ranges::count(entry.second->stages, id, &job::StageStatus::run) > 0;
  });
}

void add_copied_backups(Edit& edit, const fleet::Backups& known) {
  std::set<std::string> files;
  for (const auto& [id, backup] : known.all) files.insert(backup.file);
  for (const auto& [id, backup] : edit.change.backups) files.insert(backup ? backup->file : "");
  for (const std::string& file : names_in_folder(edit.core().settings().backups_dir)) {
    fleet::Backup backup;
    backup.file = file;
    backup.id = archive_stem(file);
    if (backup.id.empty() || files.contains(file) || is_being_packed(*edit.state(), backup.id) ||
        !stat_backup(edit.core(), backup))
      continue;
    const bool taken = known.all.contains(backup.id) || edit.change.backups.contains(backup.id);
    if (taken || contains({"latest", "policy", "expire", "controller", "volumes"}, backup.id))
      backup.id = file;
    if (known.all.contains(backup.id)) continue;
    describe_copied(edit.core(), backup);
    edit.change.backups[backup.id] = backup;
  }
}

}  // namespace

fs::path backup_path(const Core& core, const fleet::Backup& backup) {
  return core.settings().backups_dir / backup.file;
}

fs::path backup_work_dir(const Core& core, const std::string& job_id) {
  return core.settings().backups_dir / kBackupWorkFolder / job_id;
}

void remove_backup_work(const Core& core, const std::string& job_id) {
  if (core.settings().backups_dir.empty() || job_id.empty()) return;
  const fs::path folder = backup_work_dir(core, job_id);
  std::error_code ec;
  fs::remove_all(folder, ec);
  if (ec) log::warn("{} holds secrets and cannot be removed: {}", folder.string(), ec.message());
}

void sweep_backup_work(const Core& core) {
  if (core.settings().backups_dir.empty()) return;
  for (const std::string& job_id : names_in_folder(backup_work_dir(core, ""))) {
    const auto job = core.job(job_id);
    if (!job || job::is_final(job->state)) remove_backup_work(core, job_id);
  }
}

Status check_backup_space(const Core& core, uint64_t bytes) {
  std::error_code ec;
  const fs::space_info space = fs::space(core.settings().backups_dir, ec);
  const uint64_t needed = bytes + kSpaceLeftForStore;
  if (ec || space.available >= needed) return {};
  return fail(
      Code::kUnavailable, "no_space",
      std::format("{} has {} MiB free, and the backup needs {}",
                  core.settings().backups_dir.string(), space.available >> 20, (needed >> 20) + 1),
      "free some space, for example with `clusterctl cluster backups expire --keep 2`");
}

bool stat_backup(const Core& core, fleet::Backup& backup) {
  struct stat info{};
  if (::stat(backup_path(core, backup).c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return false;
  backup.bytes = static_cast<uint64_t>(info.st_size);
  backup.modified = int64_t{info.st_mtim.tv_sec} * 1'000'000'000 + info.st_mtim.tv_nsec;
  return true;
}

std::shared_ptr<const fleet::Snapshot> scan_backups(Edit& edit) {
  const auto before = edit.state();
  if (edit.core().settings().backups_dir.empty()) return before->fleet;
  const fleet::Backups& known = fleet::backups_of(*before->fleet);
  const std::string key = fleet::present_backup_key(*before->fleet);
  for (const auto& [id, backup] : known.all) {
    auto now = rescanned_backup(edit.core(), backup);
    // Earlier releases did not note the key. Assuming the present one shows the next change.
    if (now && now->encrypted && !now->copied && now->key.empty())
      now->key = key.empty() ? fleet::kOtherKey : key;
    if (now != backup) edit.change.backups[id] = std::move(now);
  }
  add_copied_backups(edit, known);
  if (edit.change.backups.empty()) return before->fleet;
  const Change change = edit.change;
  return edit.commit() ? edit.fleet() : apply(*before, change).fleet;
}

std::shared_ptr<const fleet::Snapshot> scan_backups(Core& core) {
  Edit edit(core, Caller::daemon("backups"));
  return scan_backups(edit);
}

}  // namespace clusterctl::controller
