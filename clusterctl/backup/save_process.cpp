#include "backup/save_process.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <format>

#include "base/json_fields.h"
#include "base/pause.h"
#include "base/process.h"
#include "base/strings.h"
#include "base/time.h"

namespace clusterctl::backup {
namespace {

constexpr int kRequestDescriptor = 3;
constexpr std::chrono::minutes kLongestSave{10};

fs::path path_of_descriptor(int fd) {
  return std::format("/proc/self/fd/{}", fd);
}

Json save_request_json(const SaveRequest& r) {
  return {{"archive", r.archive.string()},
          {"config", r.config.string()},
          {"state_dir", r.state_dir.string()},
          {"logs", r.logs},
          {"version", r.version},
          {"now", format_time(r.now)},
          {"recipients", r.lock.recipients},
          {"passphrase", r.lock.passphrase},
          {"work_dir", r.work_dir.string()},
          {"cluster_archives", cluster_archives_json(r.cluster_archives)}};
}

Result<SaveRequest> read_save_request(const std::string& bytes) {
  const auto json = parse_json_object(bytes, "the request");
  if (!json) return fail(json.error());
  const auto text = [&](const char* key) { return get_string(*json, key).value_or(""); };
  const auto now = parse_time(text("now"));
  if (!now) return fail(now.error());
  std::vector<ClusterArchive> archives;
  const Status read =
      read_record(*json, [&](JsonFields& f) { f.field("cluster_archives", archives); });
  if (!read) return fail(read.error());
  return SaveRequest{
      text("archive"),
      text("config"),
      text("state_dir"),
      get_bool(*json, "logs").value_or(false),
      text("version"),
      *now,
      {get_strings(*json, "recipients").value_or(std::vector<std::string>()), text("passphrase")},
      text("work_dir"),
      std::move(archives)};
}

// Returns true if the child has succeeded.
bool await_save(pid_t pid, const std::stop_token& stop) {
  const auto deadline = std::chrono::steady_clock::now() + kLongestSave;
  int status = 0;
  pid_t ended = 0;
  while ((ended = ::waitpid(pid, &status, WNOHANG)) == 0) {
    if (pause_for(std::chrono::milliseconds(50), stop) &&
        std::chrono::steady_clock::now() < deadline)
      continue;
    ::kill(pid, SIGKILL);
    return wait_process(pid).value_or(ExitStatus{1}).ok();
  }
  return ended == pid && status == 0;
}

}  // namespace

Status save_in_child(const fs::path& program, const SaveRequest& request,
                     const std::stop_token& stop) {
  const Fd input(::memfd_create("request", MFD_CLOEXEC));
  const Fd output(::memfd_create("output", MFD_CLOEXEC));
  if (!input.valid() || !output.valid()) return fail(errno_error("start", program));
  if (auto ok = write_all(input.get(), dump_json(save_request_json(request))); !ok) return ok;
  ProcessSpec spec;
  spec.argv = {program.string(), "run-backup"};
  spec.output = output.get();
  spec.keep = {{input.get(), kRequestDescriptor}};
  // The sealing key may be a credential of systemd.
  if (const char* folder = std::getenv("CREDENTIALS_DIRECTORY"))
    spec.env["CREDENTIALS_DIRECTORY"] = folder;
  const auto pid = spawn(spec);
  if (!pid) return fail(pid.error());
  if (await_save(*pid, stop)) return {};
  const std::string why = trim(one_line(read_file(path_of_descriptor(output.get())).value_or("")));
  return fail(Code::kUnavailable, "backup_failed", why.empty() ? "its process was killed" : why);
}

int run_backup_child(RecordCheck check_records) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // The next daemon clears the folder that this one writes in.
  auto request = read_file(path_of_descriptor(kRequestDescriptor)).and_then(read_save_request);
  if (request) request->check_records = check_records;
  const auto saved = request.and_then(save);
  if (saved) return kExitOk;
  (void)write_all(STDERR_FILENO, saved.error().line() + "\n");
  return exit_code(saved.error().code);
}

}  // namespace clusterctl::backup
