#include "controller/backup/copies.h"

#include <cstdio>
#include <format>

#include "backup/cluster_archive.h"
#include "backup/new_paths.h"
#include "backup/set_index.h"
#include "base/digest.h"
#include "controller/backup/folder.h"

namespace clusterctl::controller {
namespace {

// A client waits for the answer.
constexpr std::chrono::seconds kPatienceOfARequest{15};
constexpr const char* kTestFile = "write-test";

// The daemon removes what is left below the folder of work when it starts.
Result<fs::path> scratch_for_copies(const Core& core, backup::NewPaths& paths) {
  if (auto ok = make_dirs(backup_work_dir(core, ""), 0700); !ok) return fail(ok.error());
  return paths.scratch(backup_work_dir(core, ""));
}

std::unexpected<Error> local_files_failed(const Error& why) {
  return fail(Code::kUnavailable, "backup_failed", why.message,
              "check the disk of the state directory");
}

Status write_and_delete_test_file(const Core& core, backup::Destination& there,
                                  const fleet::BackupPolicy& policy) {
  const std::string text = "clusterctl wrote this file to test the destination of its backups.\n";
  const std::string name = policy.to.folder + "/" + kTestFile;
  if (auto ok = there.make_folder(policy.to.folder); !ok) return ok;
  if (auto ok = put_text(core, there, name, text); !ok) return ok;
  const auto listing = there.list(policy.to.folder);
  const auto content = there.read(name);
  Status removed = there.remove(name);
  if (!listing) return fail(listing.error());
  if (!listing->files.contains(kTestFile)) {
    return backup::destination_failed(
        std::format("{} does not list a file that was just written", policy.to.url),
        "name the bucket in the URL's path, and not in its host");
  }
  if (!content) return fail(content.error());
  if (removed || policy.keep_copies.value_or(policy.keep) == 0) return {};
  removed.error().hint += "; with --keep-copies all, nothing needs to be deleted";
  return removed;
}

Status download_backup(const Core& core, const State& state, const fleet::Backup& wanted) {
  const fleet::BackupDestination& to = fleet::backups_of(*state.fleet).policy.to;
  const auto there =
      backup::open_destination(destination_settings(core, to, destination_secret(state)));
  if (!there) return fail(there.error());
  if (auto ok = check_backup_space(core, wanted.bytes); !ok) return ok;
  backup::NewPaths paths;
  const auto scratch = scratch_for_copies(core, paths);
  if (!scratch) return local_files_failed(scratch.error());
  const fs::path file = *scratch / wanted.file;
  if (auto ok = (*there)->get(to.folder + "/" + wanted.file, file); !ok) return ok;
  if (!wanted.sha256.empty() && backup::sha256_of_file(file) != wanted.sha256) {
    return fail(Code::kConflict, "backup_damaged",
                std::format("the copy of backup {} at {} is damaged", wanted.id, to.url),
                "use another backup");
  }
  if (::rename(file.c_str(), backup_path(core, wanted).c_str()) == 0) return {};
  return local_files_failed(errno_error("write", backup_path(core, wanted)));
}

// No record has its digest, so it is unchecked until a key opens it.
Result<fleet::Backup> import_backup(Core& core, const std::string& ref, Error unknown,
                                    const Caller& caller) {
  const auto state = core.state();
  const fleet::BackupDestination& to = fleet::backups_of(*state->fleet).policy.to;
  if (to.url.empty() || unknown.code != Code::kNotFound) return fail(std::move(unknown));
  const auto there =
      backup::open_destination(destination_settings(core, to, destination_secret(*state)));
  const auto listing = there ? (*there)->list(to.folder) : fail(there.error());
  if (!listing) return fail(listing.error());
  fleet::Backups stored;
  for (const std::string& id : backup::ids_in(*listing, backup::kClusterEnding)) {
    fleet::Backup& one = stored.all[id];
    one.id = id;
    one.file = backup::cluster_file_of(id);
    one.bytes = listing->files.at(one.file);
  }
  const auto wanted = fleet::find_backup(stored, ref);
  if (!wanted) return fail(wanted.error());
  // `latest` may be a backup whose file is lost. Its record has the digest.
  if (fleet::backups_of(*state->fleet).all.contains((*wanted)->id))
    return retrieve_backup(core, (*wanted)->id, caller);
  if (auto ok = download_backup(core, *state, **wanted); !ok) return fail(ok.error());
  Edit edit(core, caller);
  const auto snapshot = scan_backups(edit);
  const auto found = fleet::find_backup(fleet::backups_of(*snapshot), (*wanted)->file);
  if (!found) return fail(found.error());
  return **found;
}

}  // namespace

std::string destination_secret(const State& state) {
  const auto secret = state.secrets.find(fleet::kDestinationSecret);
  return secret == state.secrets.end() ? "" : plain_text(secret->second);
}

backup::DestinationSettings destination_settings(const Core& core,
                                                 const fleet::BackupDestination& to,
                                                 const std::string& secret) {
  backup::DestinationSettings out{to.url, to.region, to.access_key, secret, to.ca};
  if (!to.allow_same_disk)
    out.own_disks = {"/", "/tmp", "/run", "/dev/shm", core.settings().backups_dir.parent_path()};
  out.patience = kPatienceOfARequest;
  return out;
}

std::unexpected<Error> no_key_for_copies() {
  return fail(Code::kConflict, "backup_key_missing",
              "copies and the controller's backup are always encrypted, and there is no key",
              "make one with `age-keygen -o key.txt` and give its public key as --recipient, or "
              "set the variable backup_passphrase");
}

Status try_destination(const Core& core, const fleet::BackupPolicy& policy,
                       const std::string& secret) {
  const auto there = backup::open_destination(destination_settings(core, policy.to, secret));
  if (!there) return fail(there.error());
  return write_and_delete_test_file(core, **there, policy);
}

Status put_text(const Core& core, backup::Destination& there, const std::string& name,
                const std::string& text) {
  backup::NewPaths paths;
  const auto scratch = scratch_for_copies(core, paths);
  const Status made = scratch ? create_file(*scratch / "text", text, 0600) : fail(scratch.error());
  if (!made) return local_files_failed(made.error());
  return there.put(name, *scratch / "text", sha256_hex(text));
}

std::string describe_bad_copy(const std::string& file, const fleet::BackupDestination& to) {
  return std::format("the copy of {} at {} is damaged or missing", file, to.url);
}

Status update_copy_progress(Core& core, const fleet::BackupDestination& to,
                            const ProgressChange& change) {
  Edit edit(core, Caller::daemon("backups"));
  const fleet::BackupPolicy before = fleet::backups_of(*edit.fleet()).policy;
  if (!before.controller || before.to != to)
    return fail(Code::kConflict, "busy", "the policy for backups has changed");
  fleet::BackupPolicy after = before;
  change(after.copy, edit.change);
  if (after == before && edit.change.events.empty()) return {};
  edit.change.backup_policy = std::move(after);
  return edit.commit();
}

void hold_copies_after_restore(Edit& edit) {
  fleet::BackupPolicy policy = fleet::backups_of(*edit.fleet()).policy;
  if (policy.to.url.empty() && policy.copy.writer.empty()) return;
  policy.copy.writer.clear();
  policy.copy.take_over = false;
  policy.copy.restored = !policy.to.url.empty();
  edit.change.backup_policy = std::move(policy);
}

fs::path controller_backup_path(const Core& core, const std::string& id) {
  return core.settings().backups_dir / "controller" / backup::controller_file_of(id);
}

Status ask_for_copy(Core& core, bool take_over, const Caller& caller) {
  Edit edit(core, caller);
  fleet::BackupPolicy policy = fleet::backups_of(*edit.fleet()).policy;
  if (!policy.controller) {
    return fail(Code::kConflict, "no_destination", "the policy for backups has no destination",
                "set one with `clusterctl cluster backup-policy --to PLACE`");
  }
  ++policy.copy.asked;
  policy.copy.restored = false;
  policy.copy.take_over = take_over;
  edit.change.backup_policy = std::move(policy);
  return edit.commit();
}

Result<fleet::Backup> retrieve_backup(Core& core, const std::string& ref, const Caller& caller) {
  if (core.settings().trial) return fail(Edit(core, caller).commit().error());  // It is refused.
  const auto snapshot = scan_backups(core);
  const auto found = fleet::find_backup(fleet::backups_of(*snapshot), ref);
  if (!found) return import_backup(core, ref, found.error(), caller);
  fleet::Backup wanted = **found;
  if (fleet::backups_of(*snapshot).policy.to.url.empty() || wanted.copied || !wanted.encrypted) {
    return fail(Code::kConflict, "no_destination",
                std::format("no destination has a copy of backup {}", wanted.id),
                std::format("copy {} into the folder that `clusterctl cluster backups` names",
                            wanted.file));
  }
  if (auto ok = download_backup(core, *core.state(), wanted); !ok) return fail(ok.error());
  Edit edit(core, caller);
  stat_backup(core, wanted);
  wanted.state = fleet::BackupState::kOk;
  wanted.problem.clear();
  edit.change.backups[wanted.id] = wanted;
  if (auto ok = edit.commit(); !ok) return fail(ok.error());
  return wanted;
}

}  // namespace clusterctl::controller
