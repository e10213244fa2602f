// The commands `backup` and `restore`. They work on the files of this machine and ask no daemon.
#include "backup/backup.h"

#include <fmt/format.h>

#include "backup/contents.h"
#include "backup/places.h"
#include "base/strings.h"
#include "cli/command.h"
#include "cli/commands/age_options.h"
#include "cli/machine/controller_files.h"
#include "cli/session.h"
#include "cli/text.h"
#include "inventory/inventory.h"

namespace clusterctl::cli {
namespace {

// Returns the absolute, normal path without a slash at its end. An empty path stays empty.
fs::path normal_path(const std::string& given) {
  std::error_code ec;
  const fs::path path = fs::absolute(given, ec).lexically_normal();
  return path.has_filename() ? path : path.parent_path();
}

Status check_local_archive(const Session& session, const std::string& file) {
  if (!session.given.servers.empty()) {
    return fail(Code::kInvalid, "usage", "this command works on the files of this machine",
                "run it on the controller, without --server");
  }
  if (trim(file).empty() || file == "-" || file.ends_with('/'))
    return fail(Code::kInvalid, "usage", "a backup must be a regular file", "give a file name");
  return {};
}

// Most commands take a verb at this place. Taken as a file name, it would leave all keys in a file
// that nobody expects.
Status check_not_a_verb(const std::string& command, const std::string& file) {
  static const std::vector<std::string> kVerbs{
      "add",      "cancel",   "check",  "create",  "del",     "delete", "describe",
      "disable",  "download", "enable", "expire",  "export",  "fetch",  "get",
      "help",     "history",  "import", "info",    "inspect", "list",   "logs",
      "ls",       "make",     "new",    "now",     "plan",    "policy", "prune",
      "ps",       "recover",  "remove", "restore", "rm",      "run",    "save",
      "schedule", "set",      "show",   "start",   "status",  "stop",   "verify"};
  if (!contains(kVerbs, lower(file))) return {};
  return fail(Code::kInvalid, "usage",
              fmt::format("{} takes a file name, and has no command \"{}\"", command, file),
              fmt::format("`clusterctl cluster backups` lists the cluster's backups; for a file of "
                          "that name, write ./{}",
                          file));
}

// Errors of the file system come without advice, and may name a temporary file.
tl::unexpected<Error> with_file_advice(Error error, const std::string& target) {
  if (error.reason == "no_space") {
    error.message = fmt::format("cannot write {}: the disk is full", target);
    error.hint = "free some space, or choose another disk; nothing was changed";
  } else if (error.code == Code::kForbidden) {
    error.hint = "run it as root or as the daemon's user, on a disk that can be written";
  } else if (error.hint.empty()) {
    error.hint = "check that path and try again; nothing was changed";
  }
  return fail(std::move(error));
}

void warn_if_unguarded(Session& session, const fs::path& path) {
  if (!backup::path_below(backup::kGuardedDir, path).empty()) return;
  session.note(fmt::format(
      "warning: {} holds all keys; on a controller keep it in {}, where users of the API cannot "
      "have it copied to a node",
      path.string(), backup::kGuardedDir));
}

class BackupCommand final : public Command {
 public:
  BackupCommand() : Command("backup", "Save this controller's state, keys and configuration") {
    needs_server = false;
    details = fmt::format(
        "Run this as root on the controller. The daemon may be running or stopped, and jobs are\n"
        "not interrupted. FILE is a tar archive with mode 0600. Unless it is encrypted, anyone\n"
        "who can read it can become root on every node. An encrypted FILE has the format of the\n"
        "program age, whose age-keygen makes the keys.\n\n"
        "Examples:\n"
        "  clusterctl backup {}/$(date +%F).tar\n"
        "  clusterctl backup monday.tar.age --recipients-file admins.txt",
        backup::kGuardedDir);
  }

  void options(Options& o) override {
    o.argument("FILE", file_, "the archive to write; it must not exist");
    o.value("--config", "FILE", config_,
            fmt::format("the daemon's configuration file; default: {}", kDefaultConfig));
    o.value("--state-dir", "DIR", state_dir_,
            "the daemon's state directory; default: the one in the configuration");
    o.flag("--no-logs", no_logs_, "leave out job logs");
    encryption_.add_to(o);
  }

  Result<int> run(Session& session) override {
    if (auto ok = check_not_a_verb(name, file_); !ok) return fail(ok.error());
    if (auto ok = check_local_archive(session, file_); !ok) return fail(ok.error());
    std::error_code ec;
    if (config_.empty() && (fs::exists(kDefaultConfig, ec) || ec)) config_ = kDefaultConfig;
    const std::string file = normal_path(file_).string();
    const auto lock = encryption_.read(session);
    if (!lock) return fail(lock.error());
    const bool encrypted = !lock->empty();
    const auto saved = backup::save({file, normal_path(config_), normal_path(state_dir_), !no_logs_,
                                     session.version, session.today(), *lock});
    if (!saved) {
      return with_file_advice(
          saved.error(), encrypted ? file + " or the store's copy in the state directory" : file);
    }
    if (!saved->has_ssh_key)
      session.note("warning: the backup has no SSH key, because ssh.private_key is not set");
    if (!encrypted && file.ends_with(".age"))
      session.note("warning: the backup is not encrypted; use --recipient or --encrypt for that");
    if (!encrypted) warn_if_unguarded(session, file);
    if (session.structured()) {
      session.data(
          {{"file", file}, {"state_dir", saved->state_dir.string()}, {"encrypted", encrypted}});
    } else if (session.names_only()) {
      session.line(file);
    } else {
      session.line(fmt::format("saved {} with its keys and configuration to {}{}",
                               saved->state_dir.string(), file, encrypted ? ", encrypted" : ""));
    }
    return kExitOk;
  }

 private:
  std::string file_, config_, state_dir_;
  bool no_logs_ = false;
  AgeLockOptions encryption_;
};

class RestoreCommand final : public Command {
 public:
  RestoreCommand() : Command("restore", "Restore a controller from a backup onto this machine") {
    needs_server = false;
    details = fmt::format(
        "Run this as root after the old controller has stopped. It never overwrites a file and\n"
        "does not start the daemon. Jobs that were running a playbook end as interrupted, and\n"
        "other unfinished jobs are paused. In a terminal, it asks for the passphrase of a backup\n"
        "that has one.\n\n"
        "A --trial copy is read-only, so it is safe to run beside the live controller.\n\n"
        "Example:\n"
        "  clusterctl restore {0}/monday.tar --trial {0}/trial",
        backup::kGuardedDir);
  }

  void options(Options& o) override {
    o.argument("FILE", file_, "an archive written by clusterctl backup");
    o.value("--config", "FILE", config_,
            fmt::format("where to write the configuration; the keys go beside it; default: {}",
                        kDefaultConfig));
    o.value("--state-dir", "DIR", state_dir_,
            fmt::format("where to write the state; must be empty or not exist; default: {}",
                        backup::kDefaultStateDir));
    o.value("--trial", "DIR", trial_, "restore a read-only copy into this directory instead");
    decryption_.add_to(o);
  }

  Result<int> run(Session& session) override {
    if (std::error_code ec; !fs::exists(file_, ec)) {
      if (auto ok = check_not_a_verb(name, file_); !ok) return fail(ok.error());
    }
    if (auto ok = check_local_archive(session, file_); !ok) return fail(ok.error());
    const bool trial = !trial_.empty();
    if (trial && (!config_.empty() || !state_dir_.empty())) {
      return fail(Code::kInvalid, "usage", "--trial puts everything into its own folder",
                  "leave out --config and --state-dir");
    }
    if (config_.empty()) config_ = trial ? trial_ + "/clusterctl.yml" : kDefaultConfig;
    if (state_dir_.empty()) state_dir_ = trial ? trial_ + "/state" : backup::kDefaultStateDir;
    config_ = normal_path(config_).string();
    state_dir_ = normal_path(state_dir_).string();
    const auto keys = decryption_.read(session, normal_path(file_));
    if (!keys) return fail(keys.error());
    const auto restored = backup::restore(
        {normal_path(file_), config_, state_dir_, trial, inventory::to_yaml, *keys});
    if (!restored) return with_file_advice(restored.error(), state_dir_ + " and " + config_);
    if (trial) warn_if_unguarded(session, normal_path(trial_));
    show(session, *restored);
    return kExitOk;
  }

 private:
  void show(Session& session, const backup::Restored& restored) const {
    const bool by_unit =
        config_ == kDefaultConfig && state_dir_ == backup::kDefaultStateDir && has_systemd();
    const std::string next =
        by_unit ? "systemctl enable --now clusterctl" : "clusterctl serve --config " + config_;
    if (session.structured()) {
      return session.data({{"created", restored.created},
                           {"config", config_},
                           {"state_dir", state_dir_},
                           {"trial", !trial_.empty()},
                           {"next", next}});
    }
    if (session.names_only()) return session.line(config_);
    session.line(
        fmt::format("restored the backup of {} to {}", short_time(restored.created), state_dir_));
    session.line(fmt::format("the configuration is {}{}", config_,
                             restored.paths_changed ? ", with the new paths" : ""));
    if (trial_.empty()) {
      if (const std::string missing = missing_ansible(); !missing.empty()) session.note(missing);
      session.line("the old controller must stay off; clusterctl job ls will show unfinished jobs");
    } else {
      session.line(fmt::format("its daemon will answer: clusterctl --server unix:{} status",
                               backup::trial_socket(state_dir_).string()));
    }
    session.next(next);
  }

  std::string file_, config_, state_dir_, trial_;
  AgeKeyOptions decryption_;
};

}  // namespace

CommandPtr make_backup() {
  return std::make_unique<BackupCommand>();
}

CommandPtr make_restore() {
  return std::make_unique<RestoreCommand>();
}

}  // namespace clusterctl::cli
