#include "store/kept_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <ctime>
#include <format>

#include "base/controls.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/json_fields.h"
#include "base/log.h"
#include "base/strings.h"

namespace clusterctl::store {
namespace {

constexpr const char* kHolderRecord = "files/holder";
constexpr size_t kMaxKeptBytes = 16 << 20;
constexpr int kMaxKeptDepth = 8, kReadTries = 5;
// The private key comes last, so that a crash in between repeats all.
constexpr std::array kSshKeySuffixes{".pub", "-cert.pub", ""};

std::optional<StoredFile> file_in(const StoredFiles& files, const std::string& name) {
  const auto found = files.find(name);
  return found == files.end() ? std::nullopt : std::optional(found->second);
}

// Locks, temporary files and keys that a run hands over begin with a dot.
bool is_lasting(const std::string& entry) {
  return !entry.starts_with('.') && !entry.ends_with(".ansible_lockfile") &&
         !has_control_character(entry);
}

Status remove_file(const fs::path& path) {
  if (::unlink(path.c_str()) != 0)
    return errno == ENOENT ? Status() : fail(errno_error("remove", path));
  return sync_dir(path.parent_path());
}

}  // namespace

Result<std::string> holder_of_files(Store& store) {
  const auto records = store.load(kHolderRecord);
  if (!records) return fail(records.error());
  if (records->empty()) return "";
  std::string member;
  const Status read =
      parse_record(records->front().value, [&](JsonFields& f) { f.required("member", member); });
  if (!read) return damaged_record(kHolderRecord, read.error());
  return member;
}

Status set_holder_of_files(Store& store, const std::string& member) {
  Operation change{kHolderRecord, std::nullopt, std::nullopt};
  if (!member.empty()) change.value = dump_json({{"v", 1}, {"member", member}});
  const auto done = store.commit({change});
  return done ? Status() : fail(done.error());
}

Status KeptFiles::take_over(const std::string& member) {
  const auto holder = holder_of_files(inner_);
  if (!holder) return fail(holder.error());
  if (*holder == member) return {};
  if (auto ok = holder->empty() ? Status() : write_files(); !ok) return ok;
  return set_holder_of_files(inner_, member);
}

fs::path KeptFiles::path_of(const std::string& name) const {
  if (name == kKeptToken) return places_.token;
  if (!name.starts_with(kKeptSshKey)) return places_.state_dir / name;
  return places_.ssh_key.string() + name.substr(std::string_view(kKeptSshKey).size());
}

void KeptFiles::list(const std::string& name, int depth, Listing& out) const {
  const fs::path path = path_of(name);
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return;
  if (S_ISREG(info.st_mode)) {
    out.modes[name] = info.st_mode & 0777;
    out.stamps += std::format("{} {} {} {}.{}\n", name, info.st_ino, info.st_size,
                              info.st_ctim.tv_sec, info.st_ctim.tv_nsec);
    out.fresh = out.fresh || std::abs(std::time(nullptr) - info.st_ctim.tv_sec) <= 1;
  }
  if (!S_ISDIR(info.st_mode) || depth == 0) return;
  std::error_code ec;
  for (fs::directory_iterator it(path, ec), end; !ec && it != end; it.increment(ec)) {
    const std::string entry = it->path().filename().string();
    if (is_lasting(entry)) list(std::format("{}/{}", name, entry), depth - 1, out);
  }
  // A folder that cannot be listed must not look empty.
  if (ec && ec != std::errc::no_such_file_or_directory) out.whole = false;
}

KeptFiles::Listing KeptFiles::list() const {
  Listing out;
  list("pki", kMaxKeptDepth, out);
  list(kKeptAuthority, 0, out);
  list(kKeptToken, 0, out);
  if (places_.ssh_key.empty()) return out;
  for (const char* suffix : kSshKeySuffixes) list(kKeptSshKey + std::string(suffix), 0, out);
  return out;
}

// A file that cannot be read stays as it is in `known`, because it must not stop all commits.
StoredFiles KeptFiles::read(const Listing& listing, const StoredFiles& known) const {
  StoredFiles out = listing.whole ? StoredFiles() : known;
  for (const auto& [name, mode] : listing.modes) {
    auto content = read_file(path_of(name), kMaxKeptBytes);
    if (content) out[name] = {std::move(*content), mode};
    if (content || content.error().code == Code::kNotFound) continue;
    if (!listing.fresh) log::warn("a file stays out of the store: {}", content.error().line());
    if (const auto old = file_in(known, name)) out[name] = *old;
  }
  return out;
}

Status KeptFiles::save() {
  MutexLock lock(mutex_);
  Listing listing = list();
  if (listing.stamps == stamps_) return {};
  if (!stored_) {
    auto loaded = load_files(inner_);
    if (!loaded) return fail(loaded.error());
    stored_ = seen_ = std::move(*loaded);
  }
  // A key and its certificate must be of one moment, and playbooks write at any time.
  StoredFiles present;
  for (int i = 1;; ++i) {
    present = read(listing, seen_);
    Listing again = list();
    if (again.stamps == listing.stamps || i == kReadTries) break;
    listing = std::move(again);
  }
  StoredFiles wanted = *stored_;
  for (const auto& [name, file] : seen_) {
    if (!present.contains(name)) wanted.erase(name);
  }
  for (const auto& [name, file] : present) {
    if (file_in(seen_, name) != file) wanted[name] = file;
  }
  if (auto ok = store_files(inner_, *stored_, wanted); !ok) return ok;
  stored_ = std::move(wanted);
  seen_ = std::move(present);
  // The records are complete, so a full disk here stops no commit. The next call tries again.
  const bool settled = announce() && !listing.fresh && listing.whole;
  stamps_ = settled ? std::optional(listing.stamps) : std::nullopt;
  return {};
}

Status KeptFiles::announce() {
  std::string text;
  for (const auto& [name, file] : seen_) {
    if (places_.announce && name.starts_with("pki/")) text += sha256_hex(file.content) + "\n";
  }
  if (text == announced_) return {};
  const fs::path file = places_.state_dir / "pki" / ".stored";
  Status done = places_.announce ? make_dirs(file.parent_path(), 0700) : remove_file(file);
  if (done && places_.announce) done = write_file_atomic(file, text, 0600);
  if (done) announced_ = text;
  return done;
}

Result<uint64_t> KeptFiles::commit(const std::vector<Operation>& batch) {
  if (auto ok = save(); !ok) return fail(ok.error());
  return inner_.commit(batch);
}

Status KeptFiles::write_files() {
  MutexLock lock(mutex_);
  auto wanted = load_files(inner_);
  if (!wanted) return fail(wanted.error());
  if (wanted->empty()) return {};
  const StoredFiles present = read(list(), {});
  if (auto ok = write_state_files(*wanted, present); !ok) return ok;
  // These two may lie where the daemon cannot write. A leader without them is better than none.
  for (const Status& done :
       {write_file(kKeptToken, *wanted, present), write_ssh_key(*wanted, present)}) {
    if (!done) log::error("a file differs from the last leader's: {}", done.error().line());
  }
  seen_ = read(list(), {});
  // A file that only this controller has is stored by the next save().
  std::erase_if(seen_, [&](const auto& entry) { return !wanted->contains(entry.first); });
  stored_ = std::move(*wanted);
  stamps_.reset();
  return {};
}

Status KeptFiles::write_file(const std::string& name, const StoredFiles& wanted,
                             const StoredFiles& present) const {
  const auto file = file_in(wanted, name);
  if (file == file_in(present, name)) return {};
  if (!file) return remove_file(path_of(name));
  return write_file_atomic(path_of(name), file->content, file->mode);
}

Status KeptFiles::write_state_files(const StoredFiles& wanted, const StoredFiles& present) const {
  // The machine's server certificate was signed by the authority that goes.
  if (file_in(wanted, kKeptAuthority) != file_in(present, kKeptAuthority)) {
    if (auto ok = remove_file(places_.state_dir / "api-pki" / "server.pem"); !ok) return ok;
  }
  for (const auto& [name, file] : present) {
    if (!name.starts_with("pki/") || wanted.contains(name)) continue;
    if (auto ok = remove_file(path_of(name)); !ok) return ok;
    // Playbooks take some folders as signs, such as that of an unfinished rotation.
    fs::path folder = fs::path(name).parent_path();
    while (folder != "pki" && ::rmdir(path_of(folder).c_str()) == 0) folder = folder.parent_path();
  }
  for (const auto& [name, file] : wanted) {
    if (!name.starts_with("pki/") && name != kKeptAuthority) continue;
    fs::path folder = places_.state_dir;
    for (const fs::path& part : fs::path(name).parent_path()) {
      if (auto ok = make_dirs(folder /= part, 0700); !ok) return ok;
    }
    if (auto ok = write_file(name, wanted, present); !ok) return ok;
  }
  return {};
}

Status KeptFiles::write_ssh_key(const StoredFiles& wanted, const StoredFiles& present) const {
  const std::string key = kKeptSshKey;
  if (places_.ssh_key.empty() || !wanted.contains(key)) return {};
  const auto old = file_in(present, key), old_public = file_in(present, key + ".pub");
  if (!old && ::access(places_.ssh_key.c_str(), F_OK) == 0)
    return fail(Code::kForbidden, "io", places_.ssh_key.string() + " cannot be read");
  const bool made_here = old_public && trim(old_public->content).ends_with(" clusterctl");
  if (old && old->content != wanted.at(key).content && !made_here) {
    const std::string aside = std::format("{}.replaced-{}", places_.ssh_key.string(),
                                          sha256_hex(old->content).substr(0, 8));
    for (const char* suffix : kSshKeySuffixes) {
      const auto file = file_in(present, key + suffix);
      if (auto ok = file ? write_file_atomic(aside + suffix, file->content, file->mode) : Status();
          !ok)
        return ok;
    }
    log::warn("ssh.private_key gets the last leader's key; the present one is kept as {}", aside);
  }
  for (const char* suffix : kSshKeySuffixes) {
    if (auto ok = write_file(key + suffix, wanted, present); !ok) return ok;
  }
  return {};
}

}  // namespace clusterctl::store
