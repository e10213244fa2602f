#include "look/session.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "base/strings.h"

namespace clusterctl::look {
namespace {

constexpr std::string_view kAnswerWord = "clusterctl-look ", kRing = "clusterctl-ring";
constexpr size_t kMaxAnswerBytes = 16 << 20;
constexpr size_t kMaxErrorBytes = 4096;
constexpr int kPollMs = 200;

// ssh says one of these if it got no further than the network.
constexpr std::array<std::string_view, 6> kNetworkErrors{
    "connect to host", "Could not resolve",       "timed out",
    "not responding",  "stdio forwarding failed", "kex_exchange_identification"};

}  // namespace

Result<std::unique_ptr<Session>> Session::open(ProcessSpec ssh, std::string opening) {
  std::array<int, 2> data{-1, -1}, errors{-1, -1};
  const bool made = ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, data.data()) == 0 &&
                    ::pipe2(errors.data(), O_CLOEXEC) == 0;
  const Fd their_data(data[1]), their_errors(errors[1]);
  std::unique_ptr<Session> out(new Session);
  out->socket_.reset(data[0]);
  out->errors_.reset(errors[0]);
  if (!made) return fail(errno_error("create", "the pipes of ssh"));
  ::fcntl(errors[0], F_SETFL, O_NONBLOCK);
  ssh.keep = {{data[1], 0}, {data[1], 1}, {errors[1], 2}};
  ssh.new_session = true;  // The process group then holds the ssh of a jump host too.
  const auto pid = spawn(ssh);
  if (!pid) return fail(pid.error());
  out->pid_ = *pid;
  out->unsent_ = std::move(opening);
  return out;
}

Session::~Session() {
  if (pid_ <= 0) return;
  ::kill(-pid_, SIGKILL);
  (void)wait_process(pid_);
}

Result<std::string> Session::ask(const std::string& request, std::chrono::milliseconds limit,
                                 const std::stop_token& stop) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  rung_ = false;
  unsent_ += request + "\n";
  if (has_answered_) error_text_.clear();
  while (!stop.stop_requested() && std::chrono::steady_clock::now() < deadline) {
    const size_t searched = received_.size();
    const bool open = transfer(kPollMs);
    if (received_.find('\n', searched) != std::string::npos) {
      if (auto answer = take_answer()) {
        has_answered_ = true;
        return std::move(*answer);
      }
    }
    if (!open) return fail(failure(false));
    if (received_.size() > kMaxAnswerBytes)
      return fail(Code::kTooLarge, "look_failed", "the node's answer is longer than 16 MiB");
  }
  return fail(failure(true));
}

bool Session::has_rung() {
  if (received_.size() < kMaxAnswerBytes) transfer(0);
  take_answer();
  return std::exchange(rung_, false);
}

// Removes the complete lines up to the answer. A login script may print others.
std::optional<std::string> Session::take_answer() {
  for (size_t end = received_.find('\n'); end != std::string::npos; end = received_.find('\n')) {
    const std::string line = received_.substr(0, end);
    received_.erase(0, end + 1);
    if (line.starts_with(kAnswerWord)) return line.substr(kAnswerWord.size());
    rung_ = rung_ || line == kRing;
  }
  return std::nullopt;
}

void Session::log_out() {
  constexpr std::chrono::seconds kPatience{1};
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  unsent_.clear();
  ::shutdown(socket_.get(), SHUT_WR);
  // ssh closes its error stream last, when it exits.
  while (errors_.valid() && std::chrono::steady_clock::now() < deadline) {
    pollfd waiting{errors_.get(), POLLIN, 0};
    if (::poll(&waiting, 1, kPollMs) > 0) read_errors();
  }
}

// Sends and receives what it can. Returns false once ssh has closed its end.
bool Session::transfer(int wait_ms) {
  const auto wanted = static_cast<short>(unsent_.empty() ? POLLIN : POLLIN | POLLOUT);
  std::array<pollfd, 2> waiting{{{socket_.get(), wanted, 0}, {errors_.get(), POLLIN, 0}}};
  if (::poll(waiting.data(), waiting.size(), wait_ms) <= 0) return true;
  if (waiting[1].revents != 0) read_errors();
  if ((waiting[0].revents & POLLOUT) != 0) {
    const ssize_t sent =
        ::send(socket_.get(), unsent_.data(), unsent_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent > 0) unsent_.erase(0, static_cast<size_t>(sent));
    if (sent < 0 && errno == EPIPE) unsent_.clear();
  }
  std::array<char, 65536> buffer;
  const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got > 0) received_.append(buffer.data(), static_cast<size_t>(got));
  return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

void Session::read_errors() {
  std::array<char, kMaxErrorBytes> buffer;
  const ssize_t got = ::read(errors_.get(), buffer.data(), buffer.size());
  if (got == 0) errors_.reset();
  if (got > 0) error_text_.append(buffer.data(), static_cast<size_t>(got));
  error_text_.erase(0, error_text_.size() - std::min(error_text_.size(), kMaxErrorBytes));
}

Error Session::failure(bool timed_out) {
  if (!timed_out) log_out();  // It collects the last words of ssh.
  std::string last;
  for (const std::string& line : split(error_text_, '\n')) {
    if (!trim(line).empty()) last = trim(line);
  }
  const auto said = [&](std::string_view words) { return error_text_.contains(words); };
  const bool lost = timed_out || (has_answered_ && !said("Traceback")) ||
                    std::ranges::any_of(kNetworkErrors, said);
  if (timed_out) last = "the node did not answer in time";
  if (last.empty() || !valid_utf8(last)) last = "the connection ended without an answer";
  return {Code::kUnavailable,
          std::string(lost ? kNoConnection : "look_failed"),
          truncate_utf8(one_line(last), 300),
          "",
          {}};
}

}  // namespace clusterctl::look
