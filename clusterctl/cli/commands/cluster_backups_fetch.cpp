// This file downloads an archive. The new file gets its name only when it is whole.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "backup/new_paths.h"
#include "base/digest.h"
#include "cli/commands/backup_commands.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

tl::unexpected<Error> archive_exists(const fs::path& file) {
  return fail(Code::kConflict, "exists", fmt::format("{} already exists", file.string()),
              "name a new file with --to");
}

Status download_archive(Session& session, const Json& backup, const fs::path& file) {
  const Fd out(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out.valid()) return fail(errno_error("create", file));
  client::Request request;
  request.path = "/v1/backups/" + client::escape(text(backup, "id")) + "/archive";
  Sha256Stream digest;
  int64_t bytes = 0;
  Status written;
  const auto receive = [&](std::string_view piece) {
    digest.add(piece);
    bytes += std::ssize(piece);
    written = write_all(out.get(), piece);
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
                fmt::format("what arrived differs from backup {}", text(backup, "id")),
                "clusterctl cluster backups check tells whether it is damaged on the controller");
  }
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

}  // namespace

Result<std::string> fetch_backup_archive(Session& session, const Json& backup,
                                         const std::string& target) {
  std::error_code ec;
  fs::path file = target;
  if (!file.has_filename() || fs::is_directory(file, ec))
    file /= fs::path(text(backup, "file")).filename();
  if (fs::exists(fs::symlink_status(file, ec))) return archive_exists(file);
  const fs::path whole = fs::absolute(file, ec);
  backup::NewPaths created;
  const auto scratch = created.scratch(whole.parent_path());
  if (!scratch) return fail(scratch.error());
  Status done = download_archive(session, backup, *scratch / "archive");
  if (done) done = rename_to_new_file(*scratch / "archive", whole);
  if (!done) return fail(done.error());
  return file.string();
}

}  // namespace clusterctl::cli
