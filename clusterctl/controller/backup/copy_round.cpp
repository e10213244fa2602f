// The controller's backup is the last file of a set that is written, and the first that is deleted.
// So each one that the destination shows can be restored together with the cluster's data.
#include "controller/backup/copy_round.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "backup/cluster_archive.h"
#include "backup/save_process.h"
#include "base/log.h"
#include "base/strings.h"
#include "controller/backup/copies.h"
#include "controller/backup/folder.h"
#include "controller/backup/opening.h"
#include "controller/backup/upkeep.h"
#include "fleet/backup/sets.h"

namespace clusterctl::controller {
namespace {

// The record must stay small. A set that it has forgotten stays at the destination.
constexpr size_t kMostRememberedSets = 2100;

std::string controller_file_of(const std::string& id) {
  return id + std::string(backup::kControllerEnding);
}

std::string cluster_file_of(const std::string& id) {
  return id + std::string(backup::kClusterEnding);
}

std::vector<std::string> files_of_set(const fleet::BackupSet& set) {
  std::vector<std::string> out{controller_file_of(set.id)};
  for (const std::string& id : set.cluster_backups) out.push_back(cluster_file_of(id));
  return out;
}

backup::ClusterArchive archive_of(const fleet::Backup& saved) {
  backup::ClusterArchive out{saved.file, saved.sha256};
  if (saved.state == fleet::BackupState::kOk) out.modified = saved.modified;
  for (const auto& [service, data] : saved.services) out.services.push_back(service);
  return out;
}

class CopyRound {
 public:
  CopyRound(Core& core, const ControllerPaths& paths, const fleet::BackupPolicy& policy,
            backup::Destination* there, const std::stop_token& stop)
      : core_(core), paths_(paths), policy_(policy), there_(there), stop_(stop) {}

  bool run() {
    scan_backups(core_);
    const Status reached = policy_.to.url.empty() ? Status() : look();
    // A backup host may fetch the controller's backup, so it is made even if the destination fails.
    Status done = save_controller();
    if (done) done = reached;
    if (done && there_) done = deliver();
    return !stop_.stop_requested() && finish(done) && done;
  }

 private:
  fleet::CopyProgress progress() const { return fleet::backups_of(*core_.fleet()).policy.copy; }

  // Stores the progress of this round. It refuses if the destination has changed meanwhile.
  Status update(const std::function<void(fleet::CopyProgress&, Change&)>& change) const {
    Edit edit(core_, Caller::daemon("backups"));
    const fleet::BackupPolicy before = fleet::backups_of(*edit.fleet()).policy;
    if (!before.controller || before.to != policy_.to)
      return fail(Code::kConflict, "busy", "the policy for backups has changed");
    fleet::BackupPolicy after = before;
    change(after.copy, edit.change);
    if (after == before) return {};
    edit.change.backup_policy = std::move(after);
    return edit.commit();
  }

  // Lists the destination, and brings the records into line with it.
  Status look() {
    if (!there_) return backup::destination_failed("the destination is not valid", "set it again");
    auto listing = there_->list(policy_.to.folder);
    if (!listing) return fail(listing.error());
    files_ = std::move(listing->files);
    return update([&](fleet::CopyProgress& copy, Change&) {
      for (fleet::BackupSet& set : copy.written) {
        set.copied = files_.contains(controller_file_of(set.id));
        std::erase_if(set.cluster_backups, [&](const std::string& id) {
          return set.copied && !files_.contains(cluster_file_of(id));
        });
      }
    });
  }

  Result<backup::SaveRequest> request_for(const fleet::BackupSet& set, const State& state) const {
    const auto keys = backup_keys(state, Json::object());
    if (!keys) return fail(keys.error());
    const fleet::Backups& backups = fleet::backups_of(*state.fleet);
    backup::SaveRequest out{controller_backup_path(core_, set.id),
                            paths_.config,
                            paths_.state_dir,
                            false,
                            core_.settings().version,
                            core_.clock().now(),
                            {backups.policy.recipients, ""}};
    if (out.lock.empty()) out.lock.passphrase = keys->passphrase;
    if (out.lock.empty()) return no_key_for_copies();
    out.work_dir = out.archive.parent_path();
    for (const std::string& id : set.cluster_backups)
      out.cluster_archives.push_back(archive_of(backups.all.at(id)));
    return out;
  }

  Status save_controller() const {
    const auto state = core_.state();
    const fleet::CopyProgress& before = fleet::backups_of(*state->fleet).policy.copy;
    if (!fleet::needs_new_set(*state->fleet, core_.clock().now()) &&
        backup::sha256_of_file(controller_backup_path(core_, before.newest.id)) == before.sha256)
      return {};
    // A restore takes the set with the highest id, even if the clock was set back.
    if (!before.newest.id.empty()) core_.ids().keep_above(before.newest.id);
    if (!before.written.empty()) core_.ids().keep_above(before.written.back().id);
    const fleet::BackupSet set{core_.ids().ulid(), fleet::cluster_backups_for_set(*state->fleet)};
    const auto request = request_for(set, *state);
    if (!request) return fail(request.error());
    remove_local_files();
    Status done = check_backup_space(core_, 2 * before.bytes);
    // The backup then holds its own entry, so a restored controller deletes it in its turn.
    if (done && there_) done = remember(set);
    if (done) done = backup::save_in_child(paths_.program, *request, stop_);
    if (done) done = store_newest(set, *request);
    remove_local_files();
    if (done) return done;
    (void)forget({set.id});
    done.error().message = "the controller cannot be backed up: " + done.error().message;
    return done;
  }

  Status store_newest(const fleet::BackupSet& set, const backup::SaveRequest& request) const {
    const auto digest = backup::sha256_of_file(request.archive);
    if (!digest) return fail(digest.error());
    return update([&](fleet::CopyProgress& copy, Change&) {
      std::error_code ec;
      copy.newest = set;
      copy.made = request.now;
      copy.bytes = fs::file_size(request.archive, ec);
      copy.sha256 = *digest;
    });
  }

  // Only the newest backup of the controller stays on its own disk.
  void remove_local_files() const {
    const fs::path newest = controller_backup_path(core_, progress().newest.id);
    std::error_code ec, ignored;
    for (fs::directory_iterator it(newest.parent_path(), ec), end; !ec && it != end;
         it.increment(ec)) {
      if (it->path() != newest) fs::remove_all(it->path(), ignored);
    }
  }

  Status remember(const fleet::BackupSet& set) const {
    return update([&](fleet::CopyProgress& copy, Change&) {
      if (copy.written.size() >= kMostRememberedSets) copy.written.erase(copy.written.begin());
      copy.written.push_back(set);
    });
  }

  Status forget(const std::set<std::string>& ids) const {
    return update([&](fleet::CopyProgress& copy, Change&) {
      std::erase_if(copy.written, [&](const fleet::BackupSet& s) { return ids.contains(s.id); });
    });
  }

  Status deliver() {
    const fleet::CopyProgress copy = progress();
    (void)expire(false);  // It makes room if the operator has lowered the number of copies.
    const auto snapshot = core_.fleet();
    const fleet::Backups& backups = fleet::backups_of(*snapshot);
    std::map<std::string, uint64_t> sizes{{controller_file_of(copy.newest.id), copy.bytes}};
    for (const std::string& id : copy.newest.cluster_backups) {
      const auto saved = fleet::find_backup(backups, id);
      if (!saved) return fail(saved.error());
      sizes[(*saved)->file] = (*saved)->bytes;
      if (auto ok = put_cluster_backup(**saved); !ok) return ok;
    }
    const fs::path own = controller_backup_path(core_, copy.newest.id);
    Status done = has(own.filename(), copy.bytes) ? Status() : put(own, copy.sha256);
    if (done) done = look();
    if (!done) return done;
    for (const auto& [file, bytes] : sizes) {
      if (has(file, bytes)) continue;
      return backup::destination_failed(
          fmt::format("{} has not arrived at {}", file, policy_.to.url), "check the destination");
    }
    if (auto ok = note_copied(); !ok) return ok;
    return expire(true);
  }

  bool has(const std::string& file, uint64_t bytes) const {
    const auto found = files_.find(file);
    return found != files_.end() && found->second == bytes;
  }

  Status put(const fs::path& file, const std::string& sha256) const {
    return there_->put(policy_.to.folder + "/" + file.filename().string(), file, sha256);
  }

  Status put_cluster_backup(const fleet::Backup& saved) const {
    if (has(saved.file, saved.bytes)) return {};
    const auto digest = check_backup_file(core_, saved);
    if (digest) return put(backup_path(core_, saved), *digest);
    // Once the damage is on record, the next set has an older backup.
    (void)check_backup(core_, saved.id, Json::object(), Caller::daemon("backups"));
    return fail(digest.error());
  }

  Status note_copied() const {
    return update([&](fleet::CopyProgress& copy, Change& change) {
      if (!copy.newest.copied) {
        const std::vector<std::string>& ids = copy.newest.cluster_backups;
        change.add_event(
            "backup.copied", "", "",
            fmt::format("the controller's backup {} is at {}, {}", copy.newest.id, policy_.to.url,
                        ids.empty() ? "without any of the cluster's data"
                                    : "with backup " + join(ids, ", ")));
      }
      copy.newest.copied = true;
      copy.copied = copy.made;
      std::ranges::replace_if(
          copy.written, [&](const fleet::BackupSet& set) { return set.id == copy.newest.id; },
          copy.newest);
    });
  }

  // With `unfinished`, the sets that have never arrived go too.
  Status expire(bool unfinished) {
    const fleet::CopyProgress copy = progress();
    const int keep = policy_.keep_copies.value_or(policy_.keep);
    std::set<std::string> gone = fleet::expired_sets(copy.written, keep), needed;
    std::vector<std::string> known;
    for (const fleet::BackupSet& set : copy.written) {
      if (unfinished && !set.copied) gone.insert(set.id);
      for (const std::string& file : files_of_set(set)) {
        known.push_back(file);
        if (!gone.contains(set.id)) needed.insert(file);
      }
    }
    for (const std::string& file : files_of_set(copy.newest)) needed.insert(file);
    for (const std::string& file : known) {
      const bool whole = keep > 0 && !needed.contains(file);
      if (auto ok = remove(file, whole); !ok) return ok;
    }
    return forget(gone);
  }

  // Removes what a killed copy of this file has left, and with `whole` the file itself.
  Status remove(const std::string& file, bool whole) {
    const std::string partial = file + std::string(backup::kPartialMark);
    for (auto it = files_.lower_bound(file); it != files_.end() && it->first.starts_with(file);) {
      if (!it->first.starts_with(partial) && !(whole && it->first == file)) {
        ++it;
        continue;
      }
      if (auto ok = there_->remove(policy_.to.folder + "/" + it->first); !ok) return ok;
      it = files_.erase(it);
    }
    return {};
  }

  Status finish(const Status& done) const {
    const std::string trouble = done ? "" : truncate_utf8(done.error().line(), 1000);
    if (!done) log::warn("the copy of the backups has failed: {}", trouble);
    return update([&](fleet::CopyProgress& copy, Change& change) {
      if (copy.trouble.empty() && !done) change.add_event("backup.failed", "", "", trouble);
      copy.trouble = trouble;
      copy.answered = policy_.copy.asked;
    });
  }

  Core& core_;
  const ControllerPaths& paths_;
  const fleet::BackupPolicy& policy_;  // as it was when the round began
  backup::Destination* const there_;
  const std::stop_token& stop_;
  std::map<std::string, uint64_t> files_;  // what the cluster's folder at the destination holds
};

}  // namespace

bool copy_backups(Core& core, const ControllerPaths& paths, const fleet::BackupPolicy& policy,
                  backup::Destination* there, const std::stop_token& stop) {
  return CopyRound(core, paths, policy, there, stop).run();
}

}  // namespace clusterctl::controller
