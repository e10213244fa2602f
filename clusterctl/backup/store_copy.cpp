#include "backup/store_copy.h"

#include <cerrno>
#include <format>

#include "backup/contents.h"
#include "backup/places.h"
#include "lead/member.h"
#include "store/copy.h"
#include "store/etcd_store.h"
#include "store/kept_files.h"
#include "store/sealed_store.h"

namespace clusterctl::backup {
namespace {

constexpr int kRingTries = 5;

// Adds the keys of each place where the daemon may have found them.
Status gather_keys(const fs::path& config, const fs::path& state_dir,
                   const store::SealingPlace& place, store::Ring& ring) {
  const auto found = store::read_ring(place.file);
  if (!found) return fail(found.error());
  store::merge_ring(ring, *found);
  for (const fs::path& file : {config.empty() ? fs::path() : store::sealing_file_beside(config),
                               fs::path(read_file(key_note(state_dir), 4096).value_or(""))})
    store::merge_ring(ring, store::read_ring(file).value_or(store::Ring()));
  return {};
}

// Returns this controller's membership if its state is in etcd, and nothing if it is in SQLite.
Result<std::optional<lead::Member>> member_on_etcd(const fs::path& state_dir) {
  auto member = lead::read_member(state_dir);
  if (!member || !*member || (*member)->phase == lead::Phase::kMember) return member;
  if ((*member)->phase != lead::Phase::kRemoved) return std::optional<lead::Member>();
  return fail(Code::kConflict, "no_state", "this controller has been removed from its group",
              "make the backup on one of the others");
}

Status copy_from_etcd(const lead::Member& member, const fs::path& copy) {
  store::EtcdClient client(member.access());
  if (auto ok = store::check_etcd_schema(client); !ok) return ok;
  const auto records = store::read_etcd_records(client);
  if (!records) return fail(records.error());
  const auto sqlite = store::open_sqlite_store(copy);
  if (!sqlite) return fail(sqlite.error());
  if (auto ok = store::replace_records(**sqlite, *records); !ok) return ok;
  return (*sqlite)->scrub();  // It also moves the write-ahead log into the file.
}

Status copy_from_sqlite(const fs::path& state_dir, const fs::path& copy) {
  const fs::path file = state_dir / kStoreFile;
  Status ok = store::copy_sqlite_store(file, copy);
  // Damage in the copy comes from the original, so name the original.
  if (!ok && ok.error().message.starts_with(copy.string()))
    ok.error().message.replace(0, copy.string().size(), file.string());
  return ok;
}

Status copy_records(const fs::path& state_dir, const fs::path& copy) {
  const auto member = member_on_etcd(state_dir);
  if (!member) return fail(member.error());
  if (*member) return copy_from_etcd(**member, copy);
  if (auto ok = copy_from_sqlite(state_dir, copy); !ok) return ok;
  // The daemon empties the file once it has moved its state to etcd.
  const auto after = member_on_etcd(state_dir);
  if (after && !*after) return {};
  return fail(Code::kConflict, "busy", "the controller has just founded a group", "try again");
}

Status open_copy(store::SealingKeys& keys, StoreCopy& out) {
  const auto raw = store::open_sqlite_store(out.file);
  if (!raw) return fail(raw.error());
  const auto needed = store::sealing_keys_needed(**raw);
  if (!needed) return fail(needed.error());
  const auto sealed = store::SealedStore::open(**raw, keys);
  if (!sealed) return fail(sealed.error());
  for (const std::string& id : *needed) {
    if (const auto key = keys.find(id)) out.keys.push_back(*key);
  }
  const auto holder = store::holder_of_files(**sealed);
  if (!holder) return fail(holder.error());
  if (holder->empty()) return {};
  auto files = store::load_files(**sealed);
  if (!files) return fail(files.error());
  out.files = std::move(*files);
  // The restored controller is a single one, whose files win.
  if (auto ok = store::set_holder_of_files(**sealed, ""); !ok) return ok;
  return (*raw)->scrub();
}

}  // namespace

Result<StoreCopy> copy_store(const fs::path& config, const fs::path& state_dir,
                             const fs::path& scratch) {
  const store::SealingPlace place = store::find_sealing_place(config, state_dir);
  for (int i = 1;; ++i) {
    // A rotation adds its key before it seals, and drops the old one last. So the rings from before
    // and after hold all that the copy needs, unless two rotations have run in between.
    StoreCopy out{scratch / std::format("{}.db", i), {}, {}};
    store::Ring ring;
    Status done = gather_keys(config, state_dir, place, ring);
    if (done) done = copy_records(state_dir, out.file);
    const size_t before = ring.size();
    if (done) done = gather_keys(config, state_dir, place, ring);
    store::SealingKeys keys(place, ring);
    if (done) done = open_copy(keys, out);
    if (done) return out;
    if (done.error().reason != "no_sealing_key") return fail(done.error());
    done.error().hint = "name the daemon's configuration with --config, or put the key back";
    if (ring.size() == before || i == kRingTries) return fail(done.error());
  }
}

Result<AgeLock> check_records_of(const fs::path& file, const store::Ring& ring, RecordCheck check,
                                 const fs::path& scratch, std::string hint) {
  if (!check) return AgeLock{};
  const fs::path duplicate = scratch / "checked.db";
  if (std::error_code ec; !fs::copy_file(file, duplicate, ec)) {
    errno = ec.value();
    return fail(errno_error("write", duplicate));
  }
  const auto raw = store::open_sqlite_store(duplicate);
  if (!raw) return fail(raw.error());
  store::SealingKeys keys({}, ring);
  const auto sealed = store::SealedStore::open(**raw, keys);
  Result<AgeLock> read = sealed ? check(**sealed) : fail(sealed.error());
  if (read || read.error().reason != "damaged") return read;
  return fail(Code::kRefused, "damaged", read.error().message, std::move(hint));
}

}  // namespace clusterctl::backup
