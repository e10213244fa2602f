#include "cli/machine/own_state.h"

#include <sys/utsname.h>

#include <format>
#include <thread>

#include "base/strings.h"
#include "cli/machine/program.h"

namespace clusterctl::cli {
namespace {

// Returns the rest of the file's first line that begins with `beginning`.
std::string rest_of_line(const fs::path& file, std::string_view beginning) {
  for (const std::string& line : split(read_file(file, 1 << 16).value_or(""), '\n')) {
    if (line.starts_with(beginning)) return trim(line.substr(beginning.size()));
  }
  return "";
}

}  // namespace

Json describe_system(const fs::path& state_dir) {
  std::string system = rest_of_line("/etc/os-release", "PRETTY_NAME=");
  std::erase(system, '"');
  Json out{{"os", system},
           {"cpus", std::thread::hardware_concurrency()},
           {"load", rest_of_line("/proc/loadavg", "")},
           {"memory", rest_of_line("/proc/meminfo", "MemTotal:")},
           {"memory_available", rest_of_line("/proc/meminfo", "MemAvailable:")}};
  if (utsname names{}; ::uname(&names) == 0) {
    out["host_name"] = std::string(names.nodename);
    out["kernel"] = std::string(names.release);
    out["arch"] = std::string(names.machine);
  }
  std::error_code ec;
  if (const fs::space_info disk = fs::space(state_dir, ec); !ec)
    out["state_disk"] = {{"size_mb", disk.capacity >> 20}, {"free_mb", disk.available >> 20}};
  return out;
}

Result<std::string> read_own_journal(int lines) {
  auto journal = run_program({"journalctl", "--quiet", "--no-pager", "--utc", "--output=short-iso",
                              "--unit=clusterctl", "--unit=clusterctl-etcd",
                              std::format("--lines={}", lines)});
  if (!journal) return journal;
  journal->erase(journal->rfind('\n') + 1);  // The output may have been cut inside a line.
  if (!journal->empty()) return journal;
  return fail(Code::kNotFound, "program_failed", "this user sees no entry of the unit clusterctl");
}

}  // namespace clusterctl::cli
