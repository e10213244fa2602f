#include "cli/machine/joining.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <format>

#include "base/ids.h"
#include "base/json_fields.h"
#include "cli/machine/membership.h"

namespace clusterctl::cli {
namespace {

fs::path joining_file(const fs::path& root) {
  return root / "etc/clusterctl/joining.json";
}

void joining_fields(JsonFields& f, Joining& joining) {
  Preparation& p = joining.preparation;
  f.required("attempt", joining.attempt).not_empty();
  f.required("user", p.login.user).not_empty();
  f.required("public_key", p.login.public_key).not_empty();
  f.required("server", joining.server);
  f.required("makes_user", p.makes_user);
  f.required("writes_sudo", p.writes_sudo);
  f.required("adds_key", p.adds_key);
  f.required("had_folder", p.had_folder);
  f.required("had_keys", p.had_keys);
  f.unless_empty("sudo_before", p.sudo_before);
}

Status write_joining(Joining joining) {
  const fs::path file = joining_file(joining.preparation.login.root);
  if (auto made = make_dirs(file.parent_path(), 0755); !made) return made;
  const Json j = write_record([&](JsonFields& f) { joining_fields(f, joining); });
  return write_file_atomic(file, dump_json(j, 2) + "\n", 0600);
}

Result<std::optional<Joining>> read_joining(const fs::path& root) {
  const fs::path file = joining_file(root);
  const auto text = read_file(file, 256 << 10);
  if (!text && text.error().code == Code::kNotFound) return std::nullopt;
  if (!text) return fail(text.error());
  Joining out;
  out.preparation.login.root = root;
  const Status read = parse_record(*text, [&](JsonFields& f) { joining_fields(f, out); });
  if (read) return out;
  return fail(Code::kInternal, "damaged",
              std::format("{} is damaged: {}", file.string(), read.error().message),
              "check authorized_keys and /etc/sudoers.d/clusterctl-* for leftovers of clusterctl, "
              "then remove the damaged file");
}

}  // namespace

Result<MachineLock> MachineLock::acquire(const fs::path& root) {
  const fs::path folder = root / "etc";
  Fd fd(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd.valid() && errno == ENOENT) return MachineLock(Fd());  // nothing there to be changed
  if (!fd.valid()) return fail(errno_error("open", folder));
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) == 0) return MachineLock(std::move(fd));
  if (errno != EWOULDBLOCK) return fail(errno_error("lock", folder));
  return fail(Code::kConflict, "locked", "another clusterctl is joining or leaving on this machine",
              "wait for it to finish, then try again");
}

Result<std::string> begin_joining(const std::string& server, const Preparation& preparation) {
  const Joining joining{random_hex(16), server, preparation};
  if (preparation.steps.empty()) return joining.attempt;
  if (auto written = write_joining(joining); !written) return fail(written.error());
  const auto taken = run_steps(preparation);
  if (taken) return joining.attempt;
  Error error = taken.error();
  if (auto undone = abandon_joining(preparation); !undone) {
    error.message += "; " + undone.error().message;
    error.hint = undone.error().hint;
  }
  return fail(std::move(error));
}

Status finish_joining(const fs::path& root) {
  const fs::path file = joining_file(root);
  if (::unlink(file.c_str()) != 0 && errno != ENOENT) return fail(errno_error("remove", file));
  std::error_code ec;
  fs::remove(file.parent_path(), ec);  // only when nothing else is in it
  return {};
}

Status abandon_joining(const Preparation& preparation) {
  if (preparation.steps.empty()) return {};
  auto undone = undo_steps(preparation);
  if (undone) return finish_joining(preparation.login.root);
  Error error = undone.error();
  error.message = "the changes could not be undone: " + error.message;
  error.hint = "fix that, then run clusterctl cluster leave to remove the rest";
  return fail(std::move(error));
}

Result<std::optional<Joining>> find_leftover(const fs::path& root) {
  auto found = read_joining(root);
  if (!found || !*found) return found;
  const auto membership = read_membership(root);
  if (!membership) return fail(membership.error());
  if (!*membership || (*membership)->attempt != (*found)->attempt) return found;
  if (auto done = finish_joining(root); !done) return fail(done.error());
  return std::nullopt;
}

Result<std::string> undo_leftover(const fs::path& root) {
  const auto found = find_leftover(root);
  if (!found) return fail(found.error());
  if (!*found) return std::string();
  Preparation left = (*found)->preparation;
  if (auto undone = undo_steps(left); !undone) {
    Error error = undone.error();
    error.message = "the changes of an interrupted join cannot be undone: " + error.message;
    error.hint = "fix that, then try again";
    return fail(std::move(error));
  }
  if (auto done = finish_joining(root); !done) return fail(done.error());
  return std::format("undone: the changes of an interrupted join to {} (user {})", (*found)->server,
                     left.login.user);
}

}  // namespace clusterctl::cli
