#include "controller/backup/sealing.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "backup/age_keys.h"
#include "backup/cluster_archive.h"
#include "backup/encrypted_copy.h"
#include "backup/new_paths.h"
#include "base/log.h"
#include "base/strings.h"
#include "controller/backup/folder.h"
#include "controller/backup/opening.h"
#include "fleet/backup/keys.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

// This secret lists each identity that has sealed an archive, so that a rotation loses none.
constexpr const char* kUsedIdentities = "backup.sealing-identities";

std::vector<std::string> present_archive_keys(const Core& core) {
  return core.settings().archive_keys ? core.settings().archive_keys() : std::vector<std::string>();
}

std::string used_identities(const State& state) {
  const auto found = state.secrets.find(kUsedIdentities);
  return found == state.secrets.end() ? "" : plain_text(found->second);
}

// Returns no recipient if the store is not sealed.
Result<backup::AgeLock> sealing_lock(Core& core) {
  const auto keys = present_archive_keys(core);
  if (keys.empty()) return backup::AgeLock{};
  Edit edit(core, Caller::daemon("backups"));
  const std::string used = used_identities(*edit.state());
  const std::string identity = backup::age::identity_text(keys.front());
  if (!used.contains(identity)) {
    edit.change.secrets[kUsedIdentities] = Json(used + identity + "\n");
    if (auto done = edit.commit(); !done) return fail(done.error());
  }
  return backup::AgeLock{{backup::age::recipient_text(keys.front())}, ""};
}

bool job_may_open_archives(const State& state) {
  return std::ranges::any_of(state.jobs, [](const auto& entry) {
    const job::Job& job = *entry.second;
    return !job::is_final(job.state) &&
           (!job.request.from_backup.empty() ||
            plan::kind_of(job.kind).backup_cause == fleet::BackupCause::kRecovery);
  });
}

// The new file has another name, so that the record describes a whole file at every moment.
Status replace_archive(Core& core, const fleet::Backup& old, const fs::path& made,
                       fleet::Backup next) {
  Edit edit(core, Caller::daemon("backups"));
  const auto state = edit.state();
  const auto& all = fleet::backups_of(*state->fleet).all;
  if (!all.contains(old.id) || all.at(old.id) != old || job_may_open_archives(*state)) return {};
  const fs::path path = backup_path(core, next);
  if (::rename(made.c_str(), path.c_str()) != 0 || !stat_backup(core, next))
    return fail(errno_error("write", path));
  // After a crash at this place, the new file was listed as one that somebody has copied here.
  if (all.contains(next.file)) edit.change.backups[next.file] = std::nullopt;
  edit.change.backups[next.id] = next;
  Status done = sync_dir(path.parent_path());
  if (done) done = edit.commit();
  ::unlink((done ? backup_path(core, old) : path).c_str());
  return done;
}

Status protect_archive(Core& core, const State& state, const fleet::Backup& old) {
  fleet::Backup next = old;
  auto lock = lock_for(state, Json::object()).and_then([&](backup::AgeLock of_policy) {
    return lock_archive(core, std::move(of_policy), next);
  });
  if (!lock) return fail(lock.error());
  if (next.file == old.file) return fail(Code::kConflict, "backup_key_missing", "there is no key");
  if (next.encrypted) next.key = fleet::present_backup_key(*state.fleet);
  // Nobody has proven the private key yet, and a wrong one must not cost all earlier backups.
  if (next.encrypted && !lock->recipients.empty()) {
    const auto own = sealing_lock(core);
    if (!own) return fail(own.error());
    next.sealed = !own->empty();
    if (next.sealed) lock->recipients.push_back(own->recipients.front());
  }
  if (auto digest = check_backup_file(core, old); !digest) return fail(digest.error());
  if (auto ok = check_backup_space(core, old.bytes); !ok) return ok;
  if (auto ok = make_dirs(backup_work_dir(core, ""), 0700); !ok) return ok;
  backup::NewPaths paths;
  const auto scratch = paths.scratch(backup_work_dir(core, ""));
  if (!scratch) return fail(scratch.error());
  const fs::path made = *scratch / next.file;
  Status done =
      backup::write_encrypted_copy(backup_path(core, old), sealing_identities(core), made, *lock);
  if (done) done = take_digests(core, made, next);
  return done ? replace_archive(core, old, made, std::move(next)) : done;
}

}  // namespace

backup::AgeKeys sealing_identities(const Core& core) {
  backup::AgeKeys out{used_identities(*core.state()), ""};
  for (const std::string& key : present_archive_keys(core))
    out.identities += backup::age::identity_text(key) + "\n";
  return out;
}

Result<backup::AgeLock> lock_archive(Core& core, backup::AgeLock of_operator,
                                     fleet::Backup& backup) {
  backup.encrypted = !of_operator.empty();
  auto lock = backup.encrypted ? std::move(of_operator) : sealing_lock(core);
  if (!lock) return lock;
  backup.sealed = !backup.encrypted && !lock->empty();
  backup.file = backup.id;
  backup.file += backup.encrypted ? ".tar.age" : backup.sealed ? kSealedEnding : ".tar";
  return lock;
}

Status take_digests(const Core& core, const fs::path& file, fleet::Backup& backup) {
  auto digest = backup::sha256_of_file(file);
  if (!digest) return fail(digest.error());
  auto clear = backup.only_sealed() ? backup::digest_of_content(file, sealing_identities(core))
                                    : backup::FileDigest{};
  if (!clear) return fail(clear.error());
  backup.sha256 = std::move(*digest);
  backup.clear_bytes = clear->bytes;
  backup.clear_sha256 = std::move(clear->sha256);
  return {};
}

bool protect_older_archive(Core& core, std::set<std::string>& failed) {
  const auto state = core.state();
  const bool has_key = !fleet::present_backup_key(*state->fleet).empty();
  for (const fleet::Backup* backup : fleet::backups_of(*state->fleet).newest_first()) {
    if (backup->encrypted || backup->copied || !backup->usable() || failed.contains(backup->id) ||
        (!has_key && (backup->sealed || present_archive_keys(core).empty())))
      continue;
    if (core.store_trouble() || job_may_open_archives(*state)) return false;
    if (auto done = protect_archive(core, *state, *backup); !done) {
      log::warn("backup {} cannot be encrypted: {}", backup->id, done.error().line());
      failed.insert(backup->id);
    }
    return true;
  }
  return false;
}

}  // namespace clusterctl::controller
