#include "http/capacity.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>

#include "base/strings.h"

namespace clusterctl::http {
namespace {

constexpr size_t kDescriptorsOfConnection = 2;
constexpr size_t kReservedDescriptors = 256;
constexpr size_t kFewestConnections = 16;

// A missing file and the word "max" set no limit.
size_t limit_in(const fs::path& file) {
  const std::string text = read_file(file).value_or("");
  size_t limit = SIZE_MAX;
  std::from_chars(text.data(), text.data() + text.size(), limit);
  return limit;
}

}  // namespace

size_t task_limit(const fs::path& root) {
  size_t limit = limit_in(root / "proc/sys/kernel/threads-max");
  rlimit of_user{};
  if (getuid() != 0 && getrlimit(RLIMIT_NPROC, &of_user) == 0)
    limit = std::min<size_t>(limit, of_user.rlim_cur);
  // A line is "0::PATH", or "N:pids:PATH" in the first version of control groups.
  for (const std::string& line : split(read_file(root / "proc/self/cgroup").value_or(""), '\n')) {
    const auto fields = split(line, ':');
    if (fields.size() < 3 || (!fields[1].empty() && fields[1] != "pids")) continue;
    fs::path group = root / "sys/fs/cgroup" / fields[1];
    for (const std::string& name : split(fields[2], '/')) {
      group /= name;
      limit = std::min(limit, limit_in(group / "pids.max"));
    }
  }
  return limit;
}

size_t descriptors_for(size_t listeners) {
  const EngineOptions usual;
  return kDescriptorsOfConnection * (listeners * usual.max_connections + usual.max_streams) +
         8 * kReservedDescriptors;
}

EngineOptions options_for(size_t listeners, size_t descriptors, size_t tasks) {
  const size_t spare = descriptors - std::min(descriptors, kReservedDescriptors);
  const size_t all = std::min(spare / kDescriptorsOfConnection, tasks / 4 * 3);
  const size_t each = std::max(all / (listeners + 1), kFewestConnections);
  EngineOptions out;
  out.max_connections = std::min(out.max_connections, each);
  out.max_streams = std::min(out.max_streams, each);
  return out;
}

}  // namespace clusterctl::http
