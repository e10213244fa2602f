#include "controller/backup/copy_folder.h"

#include <algorithm>

#include "backup/cluster_archive.h"
#include "base/digest.h"
#include "base/ids.h"
#include "base/time.h"
#include "controller/backup/copies.h"
#include "fleet/backup/sets.h"

namespace clusterctl::controller {

std::vector<SetFile> archives_of_set(const Core& core, const fleet::BackupSet& set) {
  std::vector<SetFile> out;
  const auto add = [&](const std::string& id, const fs::path& local) {
    out.push_back({id, local.filename(), set.sha256.contains(id) ? set.sha256.at(id) : "", local});
  };
  for (const std::string& id : set.cluster_backups)
    add(id, core.settings().backups_dir / backup::cluster_file_of(id));
  add(set.id, controller_backup_path(core, set.id));
  return out;
}

bool is_intact_here(const SetFile& file) {
  return backup::sha256_of_file(file.local) == file.sha256;
}

Status check_may_copy(const fleet::BackupPolicy& policy) {
  Status out = fleet::check_may_write(policy);
  if (const auto time = ulid_time(policy.copy.foreign); time && !out)
    out.error().message += ", from " + format_time(*time).substr(0, 16) + "Z";
  return out;
}

Status CopyFolder::list(const fleet::CopyProgress& copy) {
  auto listing = there_.list(to_.folder);
  if (!listing) return fail(listing.error());
  listing_ = std::move(*listing);
  const std::vector<std::string> ids = sets();
  for (size_t i = 0; i < std::min(ids.size(), kMostRememberedSets / 2); ++i) {
    // A restored controller knows the set that it came from, but not the digest of its own file.
    const auto known = std::ranges::find(copy.written, ids[i], &fleet::BackupSet::id);
    if (known != copy.written.end() && (known->sha256.contains(ids[i]) || !copy.restored)) continue;
    const auto read = backup::read_set_index(there_, to_.folder + "/", listing_, ids[i]);
    if (!read && i == 0 && known == copy.written.end()) return fail(read.error());
    const auto index = read.value_or(std::nullopt);
    if (index && index->cluster_id == core_.fleet()->cluster.id) indexes_[ids[i]] = *index;
  }
  return {};
}

std::vector<std::string> CopyFolder::sets() const {
  return backup::ids_in(listing_, backup::kControllerEnding);
}

// The folder belongs to whoever has written its newest set, because a restore takes that one.
void CopyFolder::learn_sets(fleet::CopyProgress& copy) const {
  const auto find = [&](const std::string& id) {
    return std::ranges::find(copy.written, id, &fleet::BackupSet::id);
  };
  const std::vector<std::string> ids = sets();
  const bool ours = ids.empty() || copy.take_over || find(ids[0]) != copy.written.end() ||
                    (indexes_.contains(ids[0]) && indexes_.at(ids[0]).writer == copy.writer);
  copy.foreign = ours ? "" : ids[0];
  for (const auto& [id, index] : indexes_) {
    if (const auto known = find(id); known != copy.written.end()) {
      known->sha256.insert(index.sha256.begin(), index.sha256.end());
    } else if (ours && copy.written.size() < kMostRememberedSets) {
      copy.written.push_back({id, index.cluster_backups, true, index.services, index.sha256});
    }
  }
  std::ranges::sort(copy.written, {}, &fleet::BackupSet::id);
}

void CopyFolder::update(fleet::CopyProgress& copy) const {
  learn_sets(copy);
  const auto snapshot = core_.fleet();
  for (fleet::BackupSet& set : copy.written) {
    fleet::complete_set(set, fleet::backups_of(*snapshot));
    if (set.id == copy.newest.id) set.sha256[set.id] = copy.sha256;
    set.copied = files().contains(backup::controller_file_of(set.id));
    for (const std::string& id : set.cluster_backups) {
      if (set.copied && !files().contains(backup::cluster_file_of(id))) set.damaged.insert(id);
    }
  }
}

Result<bool> CopyFolder::is_intact(const SetFile& file) {
  if (!files().contains(file.name)) return false;
  const auto content = there_.read(to_.folder + "/" + file.name);
  if (!content) return fail(content.error());
  return content->sha256 == file.sha256;
}

Status CopyFolder::put(const SetFile& file) {
  if (auto ok = there_.put(to_.folder + "/" + file.name, file.local, file.sha256); !ok) return ok;
  std::error_code ec;
  listing_.files[file.name] = fs::file_size(file.local, ec);
  return {};
}

Status CopyFolder::put_index(const fleet::BackupSet& set, const std::string& writer) {
  const std::string text = backup::set_index_text(
      {set.id, core_.fleet()->cluster.id, writer, set.cluster_backups, set.services, set.sha256});
  const SetFile file{set.id, backup::index_file_of(set.id), sha256_hex(text), {}};
  if (is_intact(file).value_or(false)) return {};
  return put_text(core_, there_, to_.folder + "/" + file.name, text);
}

Status CopyFolder::remove(const std::string& file, bool whole) {
  const std::string partial = file + std::string(backup::kPartialMark);
  for (auto it = files().lower_bound(file); it != files().end() && it->first.starts_with(file);) {
    if (!it->first.starts_with(partial) && !(whole && it->first == file)) {
      ++it;
      continue;
    }
    if (auto ok = there_.remove(to_.folder + "/" + it->first); !ok) return ok;
    it = listing_.files.erase(it);
  }
  return {};
}

}  // namespace clusterctl::controller
