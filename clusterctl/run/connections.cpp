#include "run/connections.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <format>
#include <system_error>

#include "base/ids.h"
#include "run/processes.h"
#include "run/run_dir.h"

namespace clusterctl::run {
namespace {

Fd open_folder(const fs::path& dir) {
  return Fd(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

// A socket is removed at once, so that the next run cannot reach a master that is still ending.
template <typename IsMeant>
void end_masters(const fs::path& dir, IsMeant is_meant) {
  std::error_code ignored;
  bool found = false;
  for (fs::directory_iterator it(dir, ignored), end; !ignored && it != end; it.increment(ignored)) {
    if (is_meant(it->path().filename().string()))
      found = ::unlink(it->path().c_str()) == 0 || found;
  }
  if (!found) return;
  for (const auto& [pid, socket] : masters_of(dir)) {
    if (is_meant(socket)) ::kill(pid, SIGTERM);
  }
}

// Returns the kernel's name of an open file, such as "pipe:[123]".
std::string open_file(const fs::path& descriptor) {
  std::error_code ignored;
  return fs::read_symlink(descriptor, ignored).string();
}

}  // namespace

fs::path new_control_dir() {
  const bool run = ::geteuid() == 0 && ::access("/run", W_OK) == 0;
  return fs::path(run ? "/run" : "/tmp") / ("cc-" + random_hex(6));
}

Result<Fd> hold_control_dir(const fs::path& dir) {
  if (auto ok = make_private_dir(dir); !ok) return fail(ok.error());
  Fd folder = open_folder(dir);
  while (folder.valid() && ::flock(folder.get(), LOCK_SH) != 0) {
    if (errno != EINTR) return fail(errno_error("lock", dir));
  }
  if (!folder.valid()) return fail(errno_error("open", dir));
  return folder;
}

bool end_unless_held(const fs::path& dir) {
  const Fd folder = open_folder(dir);
  if (!folder.valid()) return true;
  if (::flock(folder.get(), LOCK_EX | LOCK_NB) != 0) return false;
  end_masters(dir, [](const std::string&) { return true; });
  std::error_code ignored;
  fs::remove_all(dir, ignored);
  return true;
}

void end_connections(const fs::path& dir, const std::set<std::string>& node_ids) {
  end_masters(dir, [&](const std::string& socket) {
    return node_ids.contains(socket.substr(0, socket.find('.')));
  });
}

std::set<std::string> connected_nodes(const fs::path& dir) {
  std::set<std::string> out;
  std::error_code ignored;
  for (fs::directory_iterator it(dir, ignored), end; !ignored && it != end; it.increment(ignored)) {
    const std::string socket = it->path().filename().string();
    out.insert(socket.substr(0, socket.find('.')));
  }
  return out;
}

std::vector<pid_t> without_connections(std::vector<pid_t> processes, const fs::path& dir) {
  std::set<std::string> pipes;
  std::erase_if(processes, [&](pid_t pid) {
    if (socket_of_master(pid, dir).empty()) return false;
    std::error_code gone;
    for (fs::directory_iterator it(std::format("/proc/{}/fd", pid), gone), end; !gone && it != end;
         it.increment(gone))
      pipes.insert(open_file(it->path()));
    return true;
  });
  // ssh's ProxyCommand reads from a pipe of its master. So may a client, which names the socket.
  std::erase_if(processes, [&](pid_t pid) {
    const std::string input = open_file(std::format("/proc/{}/fd/0", pid));
    return input.starts_with("pipe:") && pipes.contains(input) &&
           !command_line_of(pid).contains(dir.string());
  });
  return processes;
}

}  // namespace clusterctl::run
