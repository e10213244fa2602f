// Restores a backup. It is unpacked and checked in a scratch folder before anything is moved to its
// place. The scratch folder lies inside the state directory, which may be a mount point.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <format>
#include <set>

#include "backup/archive.h"
#include "backup/backup.h"
#include "backup/cluster_archive.h"
#include "backup/contents.h"
#include "backup/new_paths.h"
#include "backup/places.h"
#include "backup/store_copy.h"
#include "base/json_fields.h"
#include "base/strings.h"
#include "store/sealed_store.h"

namespace clusterctl::backup {
namespace {

// The manifest tells when the backup was made and where its files were.
struct Manifest {
  std::string created;
  fs::path config, state_dir;
  std::vector<ClusterArchive> cluster_archives;
};

fs::path daemon_lock(const fs::path& state_dir) {
  return state_dir / (std::string(kStoreFile) + ".lock");
}

std::unexpected<Error> too_new(const fs::path& archive) {
  const std::string unpack = is_age_file(archive) ? "age -d " + archive.string() + " | tar -xO"
                                                  : "tar -xOf " + archive.string();
  return fail(Code::kRefused, "newer_format",
              std::format("the backup {} was written by a newer clusterctl", archive.string()),
              std::format("install the version that this shows: {} {}", unpack, kManifest));
}

Result<Manifest> read_manifest(ArchiveReader& in, const fs::path& archive) {
  const auto first = in.next();
  if (!first || !*first || (*first)->name != kManifest) {
    return fail(Code::kRefused, "foreign_file",
                std::format("{} is not a backup of clusterctl", archive.string()),
                "name a file that clusterctl backup wrote; decompress or decrypt it first");
  }
  const auto json = parse_json_object((*first)->content, kManifest);
  const int64_t format = json ? get_int(*json, "format").value_or(0) : 0;
  if (format < 1) return damaged_archive(archive, "its manifest cannot be read");
  if (format > kFormat) return too_new(archive);
  Manifest out;
  std::string config, state_dir;
  const Status read = read_record(*json, [&](JsonFields& f) {
    f.required("created", out.created);
    f.required("config", config);
    f.required("state_dir", state_dir);
    f.field("cluster_archives", out.cluster_archives);
  });
  if (!read) return damaged_archive(archive, "in its manifest, " + read.error().message);
  out.created = truncate_utf8(one_line(out.created), 80);
  out.config = config;
  out.state_dir = state_dir;
  return out;
}

Status check_no_daemon(const fs::path& state_dir) {
  if (!FileLock::held(daemon_lock(state_dir))) return {};
  return fail(Code::kConflict, "second_daemon",
              std::format("a daemon is running on {}", state_dir.string()),
              "stop it first, or inspect the backup with --trial and a new folder");
}

Status check_empty(const fs::path& state_dir) {
  std::error_code ec;
  for (fs::directory_iterator it(state_dir, ec), end; !ec && it != end; it.increment(ec)) {
    if (it->path().filename() == "lost+found") continue;
    return fail(Code::kConflict, "exists",
                std::format("the state directory {} is not empty", state_dir.string()),
                "move it away first: a restore replaces nothing");
  }
  errno = ec.value();
  return ec && errno != ENOENT ? fail(errno_error("list", state_dir)) : Status();
}

bool has_content(const fs::path& file, const std::string& content) {
  std::error_code ec;
  if (!fs::is_regular_file(file, ec)) return false;
  const auto there = read_file(file);
  return there && *there == content;
}

class Restorer {
 public:
  Restorer(const RestoreRequest& request, Manifest from) : to_(request), from_(std::move(from)) {}

  Result<Restored> run(ArchiveReader& in) {
    Status done = created_.folder(to_.state_dir, 0700);
    // The lock keeps a daemon and a second restore out until all is in place.
    if (done) done = created_.file(daemon_lock(to_.state_dir), "", 0600);
    if (!done) return fail(done.error());
    const auto lock = FileLock::acquire(daemon_lock(to_.state_dir));
    if (!lock) return fail(lock.error());
    const auto scratch = created_.scratch(to_.state_dir);
    if (!scratch) return fail(scratch.error());
    scratch_ = *scratch;
    done = unpack(in);
    if (done) done = check_store();
    if (done) done = read_sealing_keys();
    if (done) done = check_records();
    if (done) done = fetch_cluster_archives();
    if (done) done = place_state();
    if (done) done = place_site_files();
    // The configuration comes last, because the service cannot start without it.
    if (done) done = place_config();
    if (done) done = merge_sealing_keys();
    if (!done) return fail(done.error());
    if (::chmod(to_.state_dir.c_str(), 0700) != 0)
      return fail(errno_error("protect", to_.state_dir));
    created_.keep();
    return Restored{from_.created, paths_changed_, fetched_};
  }

 private:
  Status unpack(ArchiveReader& in) const {
    std::set<fs::path> folders;
    for (;;) {
      const auto member = in.next();
      if (!member) return fail(member.error());
      if (!*member) break;
      const auto& [name, content] = **member;
      if (!is_member_name(name))
        return damaged_archive(to_.archive, std::format("\"{}\" does not belong in it", name));
      fs::path folder = scratch_;
      for (const fs::path& part : fs::path(name).parent_path()) {
        folders.insert(folder /= part);
        if (auto ok = make_dirs(folder, 0700); !ok) return ok;
      }
      if (auto ok = create_file(scratch_ / name, content, 0600); !ok) return ok;
    }
    for (const fs::path& folder : folders) {
      if (auto ok = sync_dir(folder); !ok) return ok;
    }
    return {};
  }

  Status check_store() const {
    const fs::path file = scratch_ / "state" / kStoreFile;
    std::error_code ec;
    if (fs::is_empty(file, ec) || ec) return damaged_archive(to_.archive, "it has no store");
    Status ok = store::check_sqlite_copy(file);
    const std::string reason = ok ? "" : ok.error().reason;
    if (reason == "newer_schema") return too_new(to_.archive);
    if (reason == "damaged" || reason == "foreign_file")
      return damaged_archive(to_.archive, "its store fails the check");
    return ok;
  }

  Status read_sealing_keys() {
    auto ring = store::read_ring(scratch_ / kSealingMember);
    const auto records = store::open_sqlite_store(scratch_ / "state" / kStoreFile);
    const auto needed = records ? store::sealing_keys_needed(**records) : fail(records.error());
    if (!needed) return fail(needed.error());
    if (!ring || !store::check_sealing_keys(*needed, store::SealingKeys({}, *ring)))
      return damaged_archive(to_.archive, "it lacks the key that seals its store");
    ring_ = std::move(*ring);
    return {};
  }

  Status check_records() const {
    return check_records_of(
               scratch_ / "state" / kStoreFile, ring_, to_.check_records, scratch_,
               "restore an older backup, or add --allow-damaged and correct the record")
        .transform([](const AgeLock&) {});
  }

  Status fetch_cluster_archives() {
    if (!to_.fetch || from_.cluster_archives.empty()) return {};
    const fs::path folder = cluster_backups_dir(scratch_);
    if (auto ok = make_dirs(folder, 0700); !ok) return ok;
    for (const ClusterArchive& archive : from_.cluster_archives) {
      if (auto ok = fetch_cluster_archive(archive, folder / archive.file); !ok) {
        ok.error().hint =
            "try again, choose another backup with --backup, or add --controller-only";
        return ok;
      }
    }
    fetched_ = from_.cluster_archives;
    if (auto ok = sync_dir(folder); !ok) return ok;
    return created_.move(folder, cluster_backups_dir(to_.state_dir));
  }

  Status fetch_cluster_archive(const ClusterArchive& archive, const fs::path& file) const {
    if (auto ok = to_.fetch(archive.file, file); !ok) return ok;
    const auto digest = sha256_of_file(file);
    if (!digest) return fail(digest.error());
    if (*digest != archive.sha256)
      return damaged_archive(archive.file, "it differs from the file that was written");
    // With the time of its record, the daemon knows that the file needs no check.
    const timespec time{archive.modified / 1'000'000'000, archive.modified % 1'000'000'000};
    const timespec times[] = {time, time};
    if (archive.modified > 0) ::utimensat(AT_FDCWD, file.c_str(), times, 0);
    return {};
  }

  // A machine that has lost only its state may have newer keys. They stay, because a state that was
  // moved away may need them. This step comes last, since it cannot be undone.
  Status merge_sealing_keys() const {
    store::SealingKeys present({store::sealing_file_beside(to_.config)}, {});
    for (const store::SealingKey& key : ring_) {
      if (auto ok = present.add(key); !ok) return ok;
    }
    return {};
  }

  // The store comes last, so that a killed restore never leaves it without its marker and keys.
  Status place_state() {
    const auto marker = to_.trial ? trial_marker(to_.state_dir) : restored_marker(to_.state_dir);
    if (auto ok = created_.file(marker, "", 0600); !ok) return ok;
    std::vector<const char*> entries(kStateEntries.begin(), kStateEntries.end());
    // The daemon's own token may have been replaced since, so the daemon makes a new one.
    std::erase(entries, std::string_view("token"));
    entries.push_back("runs");
    entries.push_back(kStoreFile);
    for (const char* entry : entries) {
      std::error_code ec;
      if (!fs::exists(scratch_ / "state" / entry, ec)) continue;
      if (auto ok = created_.move(scratch_ / "state" / entry, to_.state_dir / entry); !ok)
        return ok;
    }
    return {};
  }

  // Files that the machine still has stay, because they may be newer. An archive holds no modes.
  Status place_site_files() {
    const fs::path saved = scratch_ / kSiteMember, site = site_dir_beside(to_.config);
    std::error_code ec;
    if (!fs::exists(saved, ec) || fs::exists(site, ec)) return {};
    Status done = created_.folder(site.parent_path(), 0755);
    if (done) done = created_.folder(site, 0700);
    for (fs::recursive_directory_iterator it(saved, ec), end; done && !ec && it != end;
         it.increment(ec)) {
      const fs::path path = site / path_below(saved, it->path());
      if (it->is_directory(ec)) {
        done = created_.folder(path, 0700);
        continue;
      }
      const auto content = read_file(it->path(), kMaxMemberBytes);
      if (!content) return fail(content.error());
      done = created_.file(path, *content, content->starts_with("#!") ? 0700 : 0600);
    }
    errno = ec.value();
    return ec ? fail(errno_error("list", saved)) : done;
  }

  Status place_config() {
    const auto text = read_file(scratch_ / kConfigMember);
    const auto saved = text ? parse_config(*text, kConfigMember) : fail(text.error());
    if (!saved) return damaged_archive(to_.archive, "its configuration cannot be read");
    if (auto ok = created_.folder(to_.config.parent_path(), 0755); !ok) return ok;
    if (!ring_.empty()) {
      const Status made =
          created_.file(store::sealing_file_beside(to_.config), store::ring_text(ring_), 0600);
      if (!made && made.error().reason != "exists") return made;
    }
    Json config = *saved;
    if (get_string(config, "state_dir", kDefaultStateDir).value_or("") != to_.state_dir.string())
      config["state_dir"] = to_.state_dir.string();
    for (const NamedFile& file : named_files(*saved)) {
      const auto path = place_key(file);
      if (!path) return fail(path.error());
      config[file.pointer] = path->string();
    }
    paths_changed_ = config != *saved;
    return place_file(to_.config, paths_changed_ ? to_.to_yaml(config) : *text, 0640);
  }

  // Returns where the file is now. The archive does not get to choose a folder to write in.
  Result<fs::path> place_key(const NamedFile& file) {
    const std::string member = (scratch_ / "keys" / file.setting).string();
    const bool is_own_token = file.setting == "auth.token_file";
    if (is_own_token) ::unlink(member.c_str());
    const auto content = read_file(member);
    const fs::path in_state = path_below(from_.state_dir, file.path);
    if (!in_state.empty() && (!content || has_content(to_.state_dir / in_state, *content)))
      return to_.state_dir / in_state;
    const fs::path name = path_below(from_.config.parent_path(), file.path);
    const bool same_place = to_.config == from_.config && !to_.trial;
    if (same_place && content && has_content(file.path, *content)) return file.path;
    if (same_place && is_own_token && ::access(file.path.c_str(), F_OK) == 0) return file.path;
    const bool beside = !name.empty() && !name.has_parent_path();
    fs::path path = to_.config.parent_path() / (beside ? name : fs::path(file.setting));
    Status done = content ? place_file(path, *content, 0600) : Status();
    for (const char* suffix : kKeySuffixes) {
      const auto more = read_file(member + suffix);
      if (done && more) done = place_file(path.string() + suffix, *more, 0644);
    }
    if (!done) return fail(done.error());
    return path;
  }

  // A machine that has lost only its state still has these files.
  Status place_file(const fs::path& file, const std::string& content, mode_t mode) {
    if (has_content(file, content)) return {};
    Status ok = created_.file(file, content, mode);
    if (ok || ok.error().reason != "exists") return ok;
    return fail(Code::kConflict, "exists",
                std::format("{} exists and differs from the backup", one_line(file.string())),
                "move it away first: a restore replaces nothing");
  }

  const RestoreRequest& to_;
  const Manifest from_;
  NewPaths created_;
  fs::path scratch_;
  store::Ring ring_;  // empty in the backups of earlier releases
  std::vector<ClusterArchive> fetched_;
  bool paths_changed_ = false;
};

}  // namespace

Result<Restored> restore(const RestoreRequest& request) {
  auto in = ArchiveReader::open(request.archive, request.keys);
  if (!in) return fail(in.error());
  auto manifest = read_manifest(*in, request.archive);
  if (!manifest) return fail(manifest.error());
  Status free = check_no_daemon(request.state_dir);
  // The original must not work on the same nodes. Only one on this machine can be noticed.
  if (free && !request.trial) free = check_no_daemon(manifest->state_dir);
  if (free) free = check_empty(request.state_dir);
  if (!free) return fail(free.error());
  return Restorer(request, std::move(*manifest)).run(*in);
}

}  // namespace clusterctl::backup
