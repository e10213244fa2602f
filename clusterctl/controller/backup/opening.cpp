#include "controller/backup/opening.h"

#include <format>

#include "backup/cluster_archive.h"
#include "base/strings.h"
#include "controller/backup/copies.h"
#include "controller/backup/folder.h"
#include "controller/backup/sealing.h"

namespace clusterctl::controller {
namespace {

std::unexpected<Error> damaged_backup(const fleet::Backup& backup, std::string_view why) {
  return fail(Code::kConflict, "backup_damaged",
              std::format("backup {} is damaged: {}", backup.id, why),
              "copy it again, or use another backup");
}

// The lower rooms begin with the path of the file, and then give the reason.
std::string_view after_file_name(std::string_view message) {
  const size_t colon = message.find(": ");
  return colon == std::string_view::npos ? message : message.substr(colon + 2);
}

std::unexpected<Error> unreadable_backup(const fleet::Backup& backup, const Error& why) {
  if (why.reason == "damaged" || why.reason == "foreign_file")
    return damaged_backup(backup, after_file_name(why.message));
  if (!contains({"needs_key", "wrong_key", "bad_identity"}, why.reason)) return fail(why);
  return fail(Code::kConflict, "backup_key_wrong", why.message,
              "give the passphrase or the identity with which the backup was made");
}

}  // namespace

Result<backup::AgeKeys> backup_keys(const State& state, const Json& vars) {
  backup::AgeKeys out;
  for (const Json* source : {&state.fleet->globals, &vars}) {
    for (const auto& [name, key] : {std::pair{fleet::kBackupIdentity, &out.identities},
                                    std::pair{fleet::kBackupPassphrase, &out.passphrase}}) {
      if (!source->contains(name) || source->at(name).is_null()) continue;
      const auto resolved = resolve_secrets(source->at(name), state.secrets);
      if (!resolved) return fail(resolved.error());
      // An unset variable of a script must not take the place of the stored key.
      if (std::string text = plain_text(resolved->vars); !text.empty()) *key = std::move(text);
    }
  }
  return out;
}

Result<backup::AgeLock> lock_for(const State& state, const Json& vars) {
  backup::AgeLock out{fleet::backups_of(*state.fleet).policy.recipients, ""};
  if (!out.empty()) return out;
  const auto keys = backup_keys(state, vars);
  if (!keys) return fail(keys.error());
  out.passphrase = keys->passphrase;
  return out;
}

Result<backup::AgeLock> lock_of_policy(const State& state) {
  auto lock = lock_for(state, Json::object());
  if (lock && lock->empty()) return no_key_for_copies();
  return lock;
}

Result<std::string> check_backup_file(const Core& core, const fleet::Backup& backup) {
  auto digest = backup::sha256_of_file(backup_path(core, backup));
  if (digest && !backup.sha256.empty() && *digest != backup.sha256)
    return damaged_backup(backup, "the file differs from the one that was written");
  return digest;
}

Result<Json> open_backup(const Core& core, const fleet::Backup& backup, const backup::AgeKeys& keys,
                         const fs::path& folder) {
  if (auto ok = folder.empty() ? Status() : check_backup_space(core, backup.bytes); !ok)
    return fail(ok.error());
  auto manifest = backup::unpack_cluster_archive(
      backup_path(core, backup), backup.sealed ? sealing_identities(core) : keys, folder);
  if (!manifest) return unreadable_backup(backup, manifest.error());
  if (const auto read = fleet::backup_from_manifest(*manifest); !read)
    return damaged_backup(backup, read.error().message);
  return manifest;
}

}  // namespace clusterctl::controller
