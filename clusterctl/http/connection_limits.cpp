// These members of ConnectionLoop accept connections, and decide who gives way at a limit.
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>

#include "base/log.h"
#include "http/connection_loop.h"
#include "http/problem.h"

namespace clusterctl::http {
namespace {

constexpr int kAcceptAtOnce = 64;

Response busy(std::string_view what) {
  return problem_response(Error{Code::kUnavailable, "busy", std::string(what), "try again", {}});
}

}  // namespace

void ConnectionLoop::accept_all(size_t index) {
  if (index >= listeners_.size()) return;
  for (int i = 0; i < kAcceptAtOnce; ++i) {
    const int listener = listeners_[index].fd();
    Fd fd(accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (fd.valid()) {
      admit(index, std::move(fd));
      continue;
    }
    if (errno != EMFILE && errno != ENFILE) return;
    // Accept and close it, or it would stay in the backlog and wake the loop forever.
    log::warn("{}: out of file descriptors, turning a connection away", listeners_[index].name());
    spare_.reset();
    Fd(accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)).reset();
    spare_.reset(open("/dev/null", O_RDONLY | O_CLOEXEC));
    return;
  }
}

void ConnectionLoop::admit(size_t index, Fd fd) {
  const std::shared_ptr<const TlsServer>& tls = listeners_[index].tls();
  const Transport transport = listeners_[index].transport();
  const uint64_t id = ++last_id_;
  Connection& c =
      connections_
          .try_emplace(id, options_.limits, peer_of(fd.get(), transport), places_[index], buffered_)
          .first->second;
  c.listener = index;
  ++counts_[static_cast<size_t>(transport)];
  if (places_[index].total() > options_.max_connections && !make_room(c)) {
    Response response = busy("too many connections");
    add_date(response);
    const std::string bytes = writer_.write(RawRequest(), response, false).bytes;
    // With TLS, no response can be sent before the handshake.
    if (!tls) send(fd.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return drop(id);
  }
  const int on = 1;
  if (transport == Transport::kTcp) {
    setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  }
  c.reader.on_large_body([this, &c](auto& head) { return application_.body_limit(head, c.peer); });
  c.handshake = tls ? Handshake::kAwaited : Handshake::kDone;
  c.io = tls ? tls->accept(std::move(fd)) : make_plain_stream(std::move(fd));
  if (!c.io || !poller_.add(c.io->fd(), id, EPOLLIN | EPOLLONESHOT)) return drop(id);
  due_in(id, options_.idle_timeout);
}

// Returns the connection that must give way, or 0. Among those that `rank` allows, it is one of the
// client that holds most: if possible one that is not being answered, and the oldest of these. A
// request that waits for a worker is taken out of the queue, and one that has begun is left alone.
uint64_t ConnectionLoop::choose_loser(const Ranking& rank) {
  while (true) {
    uint64_t loser = 0;
    std::pair<Weight, bool> highest;
    for (const auto& [id, c] : connections_) {
      const std::optional<Weight> weight = c.begun ? std::nullopt : rank(c);
      if (!weight || std::pair(*weight, !c.being_answered()) <= highest) continue;
      highest = {*weight, !c.being_answered()};
      loser = id;
    }
    if (loser == 0) return 0;
    Connection& c = connections_.at(loser);
    if (c.state != State::kHandling || queue_.cancel(loser, c.peer)) return loser;
    c.begun = true;
  }
}

// Closes a connection of the same listener, but never one of a client that holds fewer than the
// newcomer's. An answer is broken off only for a client that holds fewer.
bool ConnectionLoop::make_room(const Connection& newcomer) {
  const Weight own = newcomer.place.weight();
  const uint64_t loser = choose_loser([&](const Connection& c) -> std::optional<Weight> {
    if (&c == &newcomer || c.listener != newcomer.listener) return std::nullopt;
    const Weight weight = c.place.weight();
    if (c.being_answered() ? weight <= own : weight < own) return std::nullopt;
    return weight;
  });
  drop(loser);
  return loser != 0;
}

// Frees buffers of clients that hold more than this one. If that is not enough, it refuses this
// connection's request and returns false.
bool ConnectionLoop::fit_buffers(uint64_t id, Connection& asking) {
  constexpr std::string_view kWhy = "too many requests are arriving at once";
  while (buffered_.total() > options_.max_buffered) {
    const Weight own = asking.bytes.weight();
    const uint64_t loser = choose_loser([&](const Connection& c) -> std::optional<Weight> {
      if (c.bytes.amount() == 0 || c.bytes.weight() <= own) return std::nullopt;
      return c.bytes.weight();
    });
    if (loser == 0) {
      refuse(id, asking, busy(kWhy));
      return false;
    }
    Connection& c = connections_.at(loser);
    if (c.state == State::kReading || c.state == State::kHandling) {
      refuse(loser, c, busy(kWhy));
    } else {
      drop(loser);
    }
  }
  return true;
}

}  // namespace clusterctl::http
