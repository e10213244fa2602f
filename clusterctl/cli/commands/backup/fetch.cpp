// This file downloads an archive. The new file gets its name only when it is whole.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <format>

#include "backup/cluster_archive.h"
#include "backup/new_paths.h"
#include "base/digest.h"
#include "cli/commands/backup/commands.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

std::unexpected<Error> archive_exists(const fs::path& file) {
  return fail(Code::kConflict, "exists", std::format("{} already exists", file.string()),
              "name a new file with --to");
}

// The daemon takes the seal off an archive that has no other key.
fs::path name_of_download(const Json& backup) {
  const fs::path name = fs::path(text(backup, "file")).filename();
  return field(backup, "sealed") == true && field(backup, "encrypted") != true ? name.stem() : name;
}

Status stream_archive(Session& session, const Json& backup, int out) {
  const std::string ref = backup.contains("cluster_backups") ? "controller" : text(backup, "id");
  client::Request request;
  request.path = "/v1/backups/" + client::escape(ref) + "/archive";
  Sha256Stream digest;
  int64_t bytes = 0;
  Status written;
  const auto receive = [&](std::string_view piece) {
    digest.add(piece);
    bytes += std::ssize(piece);
    written = write_all(out, piece);
    return written.has_value();
  };
  session.terminal.watch_termination(true);
  Status done =
      session.rest.stream(request, receive, [&] { return !session.terminal.interrupted(); });
  const bool interrupted = session.terminal.interrupted();
  session.terminal.watch_termination(false);
  if (!done) return done;
  if (!written) return written;
  if (interrupted) return fail(Code::kUnavailable, "interrupted", "interrupted; nothing is kept");
  const std::string wanted = text(backup, "sha256");
  if (bytes != number(field(backup, "bytes")) || (!wanted.empty() && digest.finish() != wanted)) {
    return fail(Code::kRefused, "backup_damaged",
                std::format("what arrived differs from backup {}", text(backup, "id")),
                "clusterctl cluster backups check tells whether it is damaged on the controller");
  }
  return {};
}

Status download_archive(Session& session, const Json& backup, const fs::path& file) {
  const Fd out(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out.valid()) return fail(errno_error("create", file));
  if (auto ok = stream_archive(session, backup, out.get()); !ok) return ok;
  if (::fsync(out.get()) != 0) return fail(errno_error("write", file));
  return {};
}

// Network file systems lack the flag, and others lack hard links.
Status rename_to_new_file(const fs::path& from, const fs::path& to) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0 ||
      (errno != EEXIST && ::link(from.c_str(), to.c_str()) == 0))
    return sync_dir(to.parent_path());
  if (errno == EEXIST) return archive_exists(to);
  return fail(errno_error("write", to));
}

// Returns the path of the file in the folder `target`, which may have been fetched before.
Result<std::string> fetch_unless_there(Session& session, const Json& backup,
                                       const std::string& target) {
  const fs::path file = fs::path(target) / name_of_download(backup);
  if (backup::sha256_of_file(file) == text(backup, "sha256")) return file.string();
  return fetch_backup_archive(session, backup, target);
}

}  // namespace

Status check_archive_output(const Session& session) {
  if (::isatty(STDOUT_FILENO) == 0 && !session.structured()) return {};
  return fail(Code::kInvalid, "usage", "an archive cannot go to a terminal, or be JSON or YAML",
              "redirect standard output, and leave out -o");
}

Result<std::string> fetch_backup_archive(Session& session, const Json& backup,
                                         const std::string& target) {
  if (target == "-")
    return stream_archive(session, backup, STDOUT_FILENO).transform([&] { return target; });
  std::error_code ec;
  fs::path file = target;
  if (!file.has_filename() || fs::is_directory(file, ec)) file /= name_of_download(backup);
  if (fs::exists(fs::symlink_status(file, ec))) return archive_exists(file);
  if (file.extension() == ".age" && field(backup, "encrypted") != true) {
    return fail(Code::kRefused, "needs_key",
                std::format("{} is named like an encrypted file, but backup {} has no key of yours",
                            file.string(), text(backup, "id")),
                "set one with clusterctl cluster backup-policy --recipient, or name a .tar file");
  }
  const fs::path whole = fs::absolute(file, ec);
  backup::NewPaths created;
  const auto scratch = created.scratch(whole.parent_path());
  if (!scratch) return fail(scratch.error());
  Status done = download_archive(session, backup, *scratch / "archive");
  if (done) done = rename_to_new_file(*scratch / "archive", whole);
  if (!done) return fail(done.error());
  return file.string();
}

Result<Json> fetch_backup_set(Session& session, const Json& backup, const std::string& target) {
  std::error_code ec;
  // A file would hold only one half of a pair, so it takes the name of an archive to get one.
  const bool names_archive = target == "-" || target.ends_with(".tar") || target.ends_with(".age");
  if (backup.contains("cluster_backups") && !names_archive && !target.empty()) {
    if (auto made = make_dirs(target, 0700); !made) return fail(made.error());
  }
  const bool to_folder = target != "-" && (target.empty() || fs::is_directory(target, ec));
  std::vector<Json> wanted;
  for (const std::string& id : texts(to_folder ? field(backup, "cluster_backups") : Json())) {
    auto one = session.get("/v1/backups/" + client::escape(id));
    if (!one) return one;
    wanted.push_back(std::move(*one));
  }
  wanted.push_back(backup);  // It comes last, so that a folder never shows it without the others.
  Json out = Json::array();
  for (const Json& one : wanted) {
    const auto file = to_folder ? fetch_unless_there(session, one, target)
                                : fetch_backup_archive(session, one, target);
    if (!file) return fail(file.error());
    out.push_back({{"id", text(one, "id")}, {"path", *file}});
  }
  return out;
}

}  // namespace clusterctl::cli
