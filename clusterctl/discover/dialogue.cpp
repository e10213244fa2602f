#include "discover/dialogue.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <tuple>
#include <utility>

#include "base/ids.h"

namespace clusterctl::discover {
namespace {

constexpr size_t kMaxLine = 4096;
constexpr int kPollMs = 200;

// An abstract address needs no file, and so no folder that both users of a sudo may enter.
sockaddr_un abstract_address(const std::string& name) {
  sockaddr_un out{};
  out.sun_family = AF_UNIX;
  name.copy(out.sun_path + 1, sizeof out.sun_path - 1);
  return out;
}

std::string receive(const Fd& socket) {
  std::array<char, kMaxLine> buffer;
  const ssize_t got = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
  return {buffer.data(), static_cast<size_t>(std::max<ssize_t>(got, 0))};
}

void transmit(const Fd& socket, const std::string& text) {
  ::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

}  // namespace

int askpass(const std::string& socket_name, const std::string& question) {
  // ssh also uses its askpass to show that a security key waits for a touch.
  const char* kind = std::getenv("SSH_ASKPASS_PROMPT");
  if (kind && std::string_view(kind) == "none") return kExitOk;
  const pid_t ssh = ::getppid();
  const Fd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  if (socket.get() < 0) return kExitRefused;
  const sockaddr_un address = abstract_address(socket_name);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
      errno != ECONNREFUSED)
    return kExitRefused;
  transmit(socket, question + "\n");
  if (const std::string answer = receive(socket); !answer.empty())
    return write_all(STDOUT_FILENO, answer) ? kExitOk : kExitOutput;
  // The command has ended. ssh would now try an empty password, which counts as a failed login.
  if (::getppid() == ssh && ::getsid(0) == ssh) ::kill(ssh, SIGTERM);
  return kExitRefused;
}

Result<std::unique_ptr<Dialogue>> Dialogue::start(ProcessSpec spec, bool questions,
                                                  std::chrono::seconds limit,
                                                  std::stop_token stop) {
  std::array<int, 2> ends{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return fail(errno_error("create", "the socket of ssh"));
  std::unique_ptr<Dialogue> out(new Dialogue);
  out->socket_.reset(ends[0]);
  const Fd theirs(ends[1]);
  spec.env["SSH_ASKPASS_REQUIRE"] = questions ? "force" : "never";
  if (questions) {
    if (auto ok = out->listen(spec); !ok) return fail(ok.error());
  }
  spec.keep = {{theirs.get(), 0}, {theirs.get(), 1}, {theirs.get(), 2}};
  spec.new_session = true;  // It has no terminal then, and its group holds a jump host's ssh too.
  const auto pid = spawn(spec);
  if (!pid) return fail(pid.error());
  out->pid_ = *pid;
  out->stop_ = std::move(stop);
  out->allow(limit);
  return out;
}

Status Dialogue::listen(ProcessSpec& spec) {
  const std::string name = "clusterctl-" + random_hex(16);
  const sockaddr_un address = abstract_address(name);
  listener_.reset(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (listener_.get() < 0 ||
      ::bind(listener_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener_.get(), 4) != 0)
    return fail(errno_error("create", "the socket for the questions of ssh"));
  std::error_code ec;
  spec.env["SSH_ASKPASS"] = fs::read_symlink("/proc/self/exe", ec).string();
  spec.env[kAskpassVariable] = name;
  return {};
}

Dialogue::~Dialogue() {
  if (pid_ <= 0) return;
  ::kill(-pid_, SIGKILL);
  std::ignore = wait_process(pid_);
}

// Anybody can connect to an abstract socket, so only the processes of this dialogue are heard.
std::optional<std::string> Dialogue::take_question() {
  Fd asker(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  ucred peer{};
  socklen_t size = sizeof peer;
  if (::getsockopt(asker.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 ||
      ::getsid(peer.pid) != pid_)
    return std::nullopt;
  std::string question = receive(asker);
  if (question.empty()) return std::nullopt;
  question.pop_back();
  asker_ = std::move(asker);
  return question;
}

Utterance Dialogue::next() {
  using Kind = Utterance::Kind;
  while (!stop_.stop_requested() && std::chrono::steady_clock::now() < deadline_) {
    const size_t end = received_.find('\n');
    if (end != std::string::npos || received_.size() > kMaxLine) {
      std::string line = received_.substr(0, end);
      received_.erase(0, line.size() + 1);
      if (line.ends_with('\r')) line.pop_back();
      return {Kind::kLine, std::move(line)};
    }
    std::array<pollfd, 2> waiting{{{socket_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}}};
    if (::poll(waiting.data(), waiting.size(), kPollMs) <= 0) continue;
    if (waiting[0].revents == 0) {
      if (auto question = take_question()) return {Kind::kQuestion, std::move(*question)};
      continue;
    }
    const std::string more = receive(socket_);
    if (more.empty() && received_.empty()) return {Kind::kEnd};
    received_ += more.empty() ? "\n" : more;
  }
  return {Kind::kTimeout};
}

void Dialogue::send(const std::string& text) {
  transmit(socket_, text);
}

void Dialogue::close_input() {
  ::shutdown(socket_.get(), SHUT_WR);
}

void Dialogue::answer(const std::string& text) {
  transmit(asker_, text + "\n");
  asker_.reset();
}

void Dialogue::allow(std::chrono::seconds limit) {
  deadline_ = std::chrono::steady_clock::now() + limit;
}

}  // namespace clusterctl::discover
