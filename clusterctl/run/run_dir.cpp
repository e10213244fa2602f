#include "run/run_dir.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/json.h"
#include "run/connections.h"

namespace clusterctl::run {
namespace {

constexpr int kFormat = 1;

RunState state_after_shim(const RunDir& dir) {
  const auto exit = read_exit(dir);
  if (exit && !exit->lease_lost) return {Phase::kFinished, *exit};
  return {Phase::kInterrupted, std::nullopt, exit.has_value()};
}

}  // namespace

bool path_exists(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

Status make_private_dir(const fs::path& path) {
  if (::mkdir(path.c_str(), 0700) == 0) return {};
  struct stat info{};
  if (errno == EEXIST && ::lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode) &&
      info.st_uid == ::geteuid() && (info.st_mode & 077) == 0) {
    return {};
  }
  errno = errno == 0 ? EEXIST : errno;
  return fail(errno_error("create", path));
}

Status write_run_record(const RunDir& dir, const RunRecord& record) {
  const Json json = {{"format", kFormat},
                     {"id", record.id},
                     {"job", record.job},
                     {"stage", record.stage},
                     {"playbook", record.playbook},
                     {"argv", record.argv},
                     {"env", record.env},
                     {"created", record.created},
                     {"control_dir", record.control_dir.string()},
                     {"kill_after_ms", record.kill_after.count()},
                     {"max_log_bytes", record.max_log_bytes},
                     {"lease_file", record.lease_file.string()},
                     {"shares_connections", record.shares_connections}};
  return create_file(dir.run_json(), dump_json(json, 1) + "\n", 0600);
}

Result<RunRecord> read_run_record(const RunDir& dir) {
  const auto text = read_file(dir.run_json(), 4 << 20);
  if (!text) return fail(text.error());
  const auto json = parse_json_object(*text, dir.run_json().string());
  if (!json) return fail(json.error());
  const auto format = get_int(*json, "format");
  if (!format || *format != kFormat) {
    return fail(Code::kInternal, "run_format",
                fmt::format("{} is not of format {}", dir.run_json().string(), kFormat));
  }
  RunRecord out;
  try {
    out.id = json->at("id").get<std::string>();
    out.job = json->value("job", "");
    out.stage = json->value("stage", "");
    out.playbook = json->value("playbook", "");
    out.created = json->value("created", "");
    out.argv = json->at("argv").get<std::vector<std::string>>();
    out.env = json->at("env").get<std::map<std::string, std::string>>();
    out.control_dir = json->value("control_dir", "");
    out.kill_after = std::chrono::milliseconds(json->value("kill_after_ms", int64_t{10000}));
    out.max_log_bytes = json->value("max_log_bytes", size_t{256 << 20});
    out.lease_file = json->value("lease_file", "");
    out.shares_connections = json->value("shares_connections", false);
  } catch (const Json::exception& e) {
    return fail(Code::kInternal, "run_format",
                fmt::format("{} is damaged: {}", dir.run_json().string(), e.what()));
  }
  return out;
}

Status link_shared_vars(const RunDir& dir, const std::string& text) {
  const fs::path own = dir.group_vars() / "all.json";
  const fs::path latest = dir.path.parent_path() / ".shared-vars.json";
  std::error_code ignored;  // If one of these fails, create_file() reports the cause.
  fs::create_directory(dir.group_vars(), ignored);
  fs::create_hard_link(latest, own, ignored);
  // The link is what gets compared, because another job may replace `latest` at any time.
  if (read_file(own).value_or("") != text) {
    fs::remove(own, ignored);
    if (auto ok = create_file(own, text, 0600); !ok) return ok;
    fs::remove(latest, ignored);
    fs::create_hard_link(own, latest, ignored);
  }
  return sync_dir(dir.group_vars());
}

std::string exit_text(const Exit& exit) {
  return dump_json({{"code", exit.code},
                    {"signal", exit.signal},
                    {"ended", exit.ended},
                    {"cancelled", exit.cancelled},
                    {"truncated", exit.truncated},
                    {"events_lost", exit.events_lost},
                    {"lease_lost", exit.lease_lost}}) +
         "\n";
}

Result<Exit> read_exit(const RunDir& dir) {
  const auto text = read_file(dir.exit(), 1 << 16);
  if (!text) return fail(text.error());
  const auto json = parse_json_object(*text, dir.exit().string());
  if (!json) return fail(json.error());
  const auto code = get_int(*json, "code");
  const auto signal = get_int(*json, "signal");
  const auto ended = get_string(*json, "ended");
  const auto cancelled = get_bool(*json, "cancelled");
  const auto truncated = get_bool(*json, "truncated");
  const auto lost = get_bool(*json, "events_lost");
  if (!code || !signal || !ended || !cancelled || !truncated || !lost || !json->contains("code")) {
    return fail(Code::kInternal, "run_format", fmt::format("{} is damaged", dir.exit().string()));
  }
  return Exit{static_cast<int>(*code),
              static_cast<int>(*signal),
              *cancelled,
              *truncated,
              *lost,
              *ended,
              get_bool(*json, "lease_lost").value_or(false)};
}

RunState read_state(const RunDir& dir) {
  // `started` is written while the lock is held, so a free lock afterwards means that the shim has
  // ended; it may have written exit.json in between.
  if (path_exists(dir.exit())) return state_after_shim(dir);
  const bool started = path_exists(dir.started());
  if (FileLock::held(dir.lock())) return {Phase::kRunning, std::nullopt};
  if (started) return state_after_shim(dir);
  return {path_exists(dir.run_json()) ? Phase::kPrepared : Phase::kUnknown, std::nullopt};
}

Status remove_temporaries(const RunDir& dir, const RunRecord& record) {
  if (record.shares_connections) end_unless_held(record.control_dir);
  const fs::path control_dir = record.shares_connections ? fs::path() : record.control_dir;
  Status out;
  for (const fs::path& path : {dir.inventory(), dir.vars(), dir.group_vars(), dir.secrets(),
                               dir.temporary(), dir.child(), control_dir}) {
    if (path.empty()) continue;
    std::error_code error;
    fs::remove_all(path, error);
    if (error && error != std::errc::no_such_file_or_directory) {
      out = fail(Code::kInternal, "io",
                 fmt::format("cannot remove {}: {}", path.string(), error.message()));
    }
  }
  return out;
}

}  // namespace clusterctl::run
