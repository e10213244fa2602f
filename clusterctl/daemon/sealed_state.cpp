#include "daemon/sealed_state.h"

#include <algorithm>
#include <format>

#include "backup/age_crypto.h"
#include "backup/encrypted_copy.h"
#include "base/base64.h"
#include "base/log.h"
#include "base/pause.h"
#include "controller/state/secret_salt.h"
#include "daemon/installation.h"
#include "store/migration_copies.h"

namespace clusterctl::daemon {
namespace {

// In a group, playbooks wait until their new files are stored.
constexpr std::chrono::milliseconds kSavePauseInGroup{200}, kSavePauseAlone{10'000};
constexpr std::chrono::seconds kUpkeepPause{60};

Status add_salt(store::Store& store) {
  const auto secrets = store.load("secrets/");
  if (!secrets) return fail(secrets.error());
  if (!secrets->empty()) return {};
  const auto random = store::SealingKey::random();
  if (!random) return fail(random.error());
  const Json record{{"v", 1}, {"value", base64_encode(random->bytes)}};
  const auto done =
      store.commit({{std::string("secrets/") + controller::kSecretSalt, dump_json(record), 0}});
  return done ? Status() : fail(done.error());
}

// The first release stored no revision in the globals, so the store's own serves as their ETag.
// Sealing them, or moving them to etcd, would give them another one.
Status keep_revision_of_globals(store::Store& store) {
  const auto records = store.load("globals");
  if (!records) return fail(records.error());
  if (records->empty()) return {};
  const store::Record& record = records->front();
  auto json = parse_json_object(record.value, "the globals");
  if (!json || !json->contains("vars") || json->contains("revision")) return {};
  (*json)["revision"] = record.revision;
  const auto done = store.commit({{record.key, dump_json(*json), record.revision}});
  return done ? Status() : fail(done.error());
}

// The key's line in its file is the passphrase, so that the program age opens the copy.
void seal_migration_copies(const fs::path& file, const store::SealingKey& key) {
  std::string passphrase;
  for (const char byte : key.bytes) passphrase += std::format("{:02x}", static_cast<uint8_t>(byte));
  for (const fs::path& copy : store::clear_migration_copies(file)) {
    const fs::path sealed = copy.string() + ".age";
    std::error_code ec;
    fs::remove(sealed, ec);  // An interrupted start may have left a part.
    Status done = backup::write_encrypted_copy(copy, {}, sealed, {{}, passphrase});
    if (done) done = sync_dir(sealed.parent_path());
    if (done) fs::last_write_time(sealed, fs::last_write_time(copy, ec), ec);
    if (!done) log::warn("{} cannot be sealed: {}", copy.string(), done.error().line());
    fs::remove(done ? copy : sealed, ec);
    log::info("{} is the store from before its migration, and is kept for {} days",
              (done ? sealed : copy).string(), store::kMigrationCopyKept.count());
  }
}

}  // namespace

Status SealedState::open() {
  const DaemonConfig& config = setup_.config;
  auto keys = store::SealingKeys::open(sealing_place(config));
  if (!keys) return fail(keys.error());
  keys_ = std::move(*keys);
  auto sealed = store::SealedStore::open(raw_, *keys_);
  if (!sealed) return fail(sealed.error());
  sealed_ = std::move(*sealed);
  if (setup_.trial) return {};
  if (auto ok = keep_revision_of_globals(*sealed_); !ok)
    log::warn("the globals get a new revision: {}", ok.error().line());
  seal_all();
  store::remove_old_migration_copies(config.state_dir / "clusterctl.db");
  if (sealed_->key_id().empty()) {
    // Private keys stay out of a store in clear, and without them no standby could take over.
    const auto why = trouble();
    return why && !group_.member.empty() ? fail(*why) : Status();
  }
  if (const auto key = keys_->find(sealed_->key_id()))
    seal_migration_copies(config.state_dir / "clusterctl.db", *key);
  if (auto ok = add_salt(*sealed_); !ok) log::warn("digests get no salt: {}", ok.error().line());
  const fs::path token = config.token_file.empty() ? config.state_dir / "token" : config.token_file;
  kept_ = std::make_unique<store::KeptFiles>(
      *sealed_,
      store::KeptPlaces{config.state_dir, token, config.ssh_private_key, !group_.member.empty()});
  return kept_->take_over(group_.member);
}

// A released setup must keep starting, also if it has no place for a key or its disk is full.
void SealedState::seal_all() {
  const Status done = sealed_->seal_all();
  MutexLock lock(mutex_);
  if (!done && !trouble_) log::warn("secrets cannot be sealed: {}", done.error().message);
  trouble_ = done ? std::nullopt : std::optional(done.error());
}

std::vector<std::string> SealedState::archive_keys() const {
  const std::string in_use = sealed_->key_id();
  std::vector<std::string> out;
  for (const std::string& id : in_use.empty() ? std::vector<std::string>() : keys_->ids()) {
    const auto key = keys_->find(id);
    const auto derived =
        key ? backup::age::hmac_sha256(key->bytes, "the key of archives") : std::nullopt;
    if (derived) out.insert(id == in_use ? out.begin() : out.end(), *derived);
  }
  return out;
}

std::optional<Error> SealedState::trouble() const {
  MutexLock lock(mutex_);
  return trouble_;
}

void SealedState::start() {
  if (setup_.trial) return;
  if (kept_) (void)kept_->save();  // The next commit tries again, and reports a failure.
  keeper_ = std::jthread([this](const std::stop_token& stop) { keep_up(stop); });
}

void SealedState::keep_up(const std::stop_token& stop) {
  const auto pause = group_.member.empty() ? kSavePauseAlone : kSavePauseInGroup;
  for (int64_t turn = 1; pause_for(pause, stop); ++turn) {
    if (kept_) (void)kept_->save();
    if (turn % (kUpkeepPause / pause) != 0) continue;
    store::remove_old_migration_copies(setup_.config.state_dir / "clusterctl.db");
    if (const auto why = trouble(); why && why->code == Code::kUnavailable) seal_all();
  }
}

std::vector<Problem> SealedState::problems() const {
  if (setup_.trial) return {};
  const store::SealingPlace& place = sealed_->keys().place();
  const std::string id = sealed_->key_id(), file = place.file.string();
  const char* move_hint =
      "keep the configuration in a lasting folder outside the state directory, which the daemon "
      "can write, and restart it";
  const auto why = trouble();
  if (why && id.empty())
    return {{"secrets_in_clear", "secrets are stored in clear: " + why->message, move_hint, ""}};
  if (why) {
    return {{"sealing_unfinished", "not all secrets have the newest key: " + why->message,
             "mend that, and run clusterctl cluster rotate sealing-key", ""}};
  }
  if (place.in_state_dir) {
    return {{"secrets_in_clear", std::format("the sealing key {} lies beside the store", file),
             "move it and the configuration out of the state directory, and restart the daemon",
             ""}};
  }
  const auto on_disk = store::read_ring(place.file);
  if (place.credential || (on_disk && std::ranges::count(*on_disk, id, &store::SealingKey::id) > 0))
    return {};
  // A rotation may have dropped the key in the meantime.
  if (sealed_->key_id() != id) return {};
  return {{"sealing_key_gone",
           std::format("{} has lost the sealing key, so the daemon could not start again", file),
           "move away what is there, and run clusterctl cluster rotate sealing-key", ""}};
}

Result<api::SealingKeyView> SealedState::rotate(bool dry_run) {
  const std::string former = sealed_->key_id();
  if (!dry_run) {
    if (setup_.trial) {
      return fail(Code::kForbidden, "trial", "this daemon shows a trial copy and changes nothing",
                  "ask the live controller");
    }
    const Status done = sealed_->rotate(group_.before_new_key);
    MutexLock lock(mutex_);
    if (done) trouble_.reset();
    if (!done && sealed_->key_id() != former) trouble_ = done.error();
    if (!done) return fail(done.error());
  }
  return api::SealingKeyView{sealed_->key_id(), sealed_->keys().place().file.string()};
}

}  // namespace clusterctl::daemon
