#include "run/held_start.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace clusterctl::run {

Result<HeldStart> HeldStart::spawn(ProcessSpec shim, std::chrono::milliseconds timeout) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return fail(errno_error("create", "socket"));
  Fd ours(ends[0]);
  const Fd theirs(ends[1]);
  shim.argv.emplace_back(kAheadOption);
  shim.keep.emplace_back(theirs.get(), kTurnDescriptor);
  if (auto output = run_process(std::move(shim), timeout, 4096); !output)
    return fail(output.error());
  return HeldStart(std::move(ours));
}

std::string HeldStart::give_turn(std::chrono::milliseconds timeout) {
  if (::send(socket_.get(), "\n", 1, MSG_NOSIGNAL) != 1) return "";
  return read_answer(timeout);
}

void HeldStart::withdraw(std::chrono::milliseconds timeout) {
  ::shutdown(socket_.get(), SHUT_WR);
  (void)read_answer(timeout);
}

std::string HeldStart::read_answer(std::chrono::milliseconds timeout) {
  std::string answer;
  char buffer[4096];
  for (;;) {
    pollfd readable{socket_.get(), POLLIN, 0};
    const int ready = ::poll(&readable, 1, static_cast<int>(timeout.count()));
    const ssize_t n = ready > 0 ? ::read(socket_.get(), buffer, sizeof buffer) : ready;
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return answer;
    answer.append(buffer, static_cast<size_t>(n));
  }
}

}  // namespace clusterctl::run
