#include "inventory/scratch.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <format>

namespace clusterctl::inventory {
namespace {

// A message names a process group to watch, or negated, one that has ended. The end of the input
// means that the parent is gone. This runs after fork(), so it allocates nothing.
[[noreturn]] void run_watchdog(int input, const char* folder) {
  ::setsid();
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) ::signal(signal, SIG_IGN);
  ::dup2(input, 0);
  ::closefrom(1);
  std::array<pid_t, 8> groups{};
  pid_t message = 0;
  while (::read(0, &message, sizeof message) == sizeof message) {
    const auto slot = std::ranges::find(groups, message > 0 ? 0 : -message);
    if (slot != groups.end()) *slot = std::max(message, 0);
  }
  for (const pid_t group : groups) {
    if (group > 0) ::kill(-group, SIGKILL);
  }
  ::execl("/bin/rm", "rm", "-rf", "--", folder, nullptr);
  ::_exit(0);
}

void lower_child_limit(pid_t pid, decltype(RLIMIT_DATA) resource, rlim_t most) {
  rlimit limit{};
  ::getrlimit(resource, &limit);
  limit.rlim_cur = limit.rlim_max = std::min(limit.rlim_cur, most);
  ::prlimit(pid, resource, &limit, nullptr);
}

bool ends_before(pid_t pid, std::chrono::steady_clock::time_point deadline) {
  const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  pollfd entry{process.get(), POLLIN, 0};
  int ready = 0;
  do {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    ready = ::poll(&entry, 1, static_cast<int>(std::max<int64_t>(left.count(), 0)));
  } while (ready < 0 && errno == EINTR);
  return ready > 0;
}

Fd file_in_memory() {
  return Fd(::memfd_create("clusterctl", MFD_CLOEXEC));
}

std::string content_of(const Fd& file, size_t limit) {
  return read_file(std::format("/dev/fd/{}", file.get()), limit).value_or("");
}

}  // namespace

struct Scratch::Child {
  pid_t pid = -1;
  Fd output = file_in_memory(), answer = file_in_memory();
};

Result<std::unique_ptr<Scratch>> Scratch::create() {
  std::unique_ptr<Scratch> out(new Scratch());
  std::error_code ec;
  std::string name = fs::absolute(fs::temp_directory_path(ec) / "clusterctl-XXXXXX").string();
  if (ec || !::mkdtemp(name.data()))
    return fail(Code::kInternal, "no_temp", "cannot create a temporary directory", "check TMPDIR");
  out->folder_ = name;
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(errno_error("create", "a socket pair"));
  const Fd input(ends[0]);
  out->to_watchdog_.reset(ends[1]);
  out->watchdog_ = ::fork();
  if (out->watchdog_ == 0) run_watchdog(input.get(), name.c_str());
  if (out->watchdog_ < 0) return fail(errno_error("start", "a watchdog process"));
  return out;
}

Scratch::~Scratch() {
  std::error_code ec;
  if (!folder_.empty()) fs::remove_all(folder_, ec);
  if (watchdog_ <= 0) return;
  ::kill(watchdog_, SIGKILL);
  (void)wait_process(watchdog_);
}

void Scratch::tell_watchdog(pid_t message) const {
  ::send(to_watchdog_.get(), &message, sizeof message, MSG_NOSIGNAL);
}

Status Scratch::start(ProcessSpec spec, const Fd& request, const ChildLimits& limits,
                      Child& child) {
  if (!child.output.valid() || !child.answer.valid())
    return fail(errno_error("create", "a file in memory"));
  spec.new_session = true;
  spec.output = child.output.get();
  spec.keep = {{child.answer.get(), 3}, {request.get(), 4}};
  const auto pid = spawn(spec);
  if (!pid) return fail(pid.error());
  child.pid = *pid;
  tell_watchdog(child.pid);
  // Unlike a limit on address space, this one suits inventory programs in Go and Node too.
  lower_child_limit(child.pid, RLIMIT_DATA, limits.memory_mib << 20);
  lower_child_limit(child.pid, RLIMIT_FSIZE, limits.output_mib << 20);
  return {};
}

ChildResult Scratch::finish(Child& child, std::chrono::steady_clock::time_point deadline,
                            const ChildLimits& limits) {
  using enum ChildResult::End;
  const bool in_time = ends_before(child.pid, deadline);
  ::kill(-child.pid, SIGKILL);
  tell_watchdog(-child.pid);
  int status = -1;
  rusage usage{};
  while (::wait4(child.pid, &status, 0, &usage) < 0 && errno == EINTR) continue;
  ChildResult out{status == 0 ? kSucceeded : kFailed,
                  content_of(child.output, limits.output_mib << 20),
                  content_of(child.answer, limits.output_mib << 20)};
  if (out.end == kSucceeded) return out;
  // Ansible often swallows Python's MemoryError.
  const bool was_full = static_cast<size_t>(usage.ru_maxrss) >> 10 > limits.memory_mib * 3 / 4;
  if (was_full || out.output.contains("MemoryError")) out.end = kOutOfMemory;
  if (!in_time) out.end = kOutOfTime;
  return out;
}

Result<std::vector<ChildResult>> Scratch::run(std::vector<ProcessSpec> specs,
                                              const std::string& request,
                                              const ChildLimits& limits) {
  const Fd request_file = file_in_memory();
  Status status = write_all(request_file.get(), request);
  std::vector<Child> children(specs.size());
  for (size_t i = 0; i < specs.size() && status; ++i)
    status = start(std::move(specs[i]), request_file, limits, children[i]);
  auto deadline = std::chrono::steady_clock::now();
  if (status) deadline += limits.time;
  std::vector<ChildResult> out;
  for (Child& child : children) {
    if (child.pid > 0) out.push_back(finish(child, deadline, limits));
  }
  if (!status) return fail(status.error());
  return out;
}

}  // namespace clusterctl::inventory
