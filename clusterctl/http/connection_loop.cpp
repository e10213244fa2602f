#include "http/connection_loop.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <cerrno>

#include "http/problem.h"

namespace clusterctl::http {
namespace {

constexpr uint64_t kFirstConnection = 1000;  // smaller ids are listeners
constexpr size_t kMaxDiscarded = 128 << 20;  // bytes discarded after refusing a request

using RealClock = std::chrono::steady_clock;

bool would_block() {
  return errno == EAGAIN || errno == EWOULDBLOCK;
}

}  // namespace

ConnectionLoop::ConnectionLoop(const EngineOptions& options, const Application& application,
                               StreamHub& hub, WorkQueue& queue)
    : options_(options),
      application_(application),
      hub_(hub),
      queue_(queue),
      writer_(options.idle_timeout),
      last_id_(kFirstConnection) {}

ConnectionLoop::~ConnectionLoop() {
  stop();
}

Status ConnectionLoop::start(std::vector<Listener> listeners) {
  if (auto opened = poller_.open(); !opened) return opened;
  for (Listener& listener : listeners) {
    if (auto added = poller_.add(listener.fd(), listeners_.size() + 1, EPOLLIN); !added) {
      return added;
    }
    listeners_.push_back(std::move(listener));
    places_.emplace_back();
  }
  spare_.reset(open("/dev/null", O_RDONLY | O_CLOEXEC));
  thread_ = std::thread([this] { run(); });
  return {};
}

void ConnectionLoop::stop() {
  if (!thread_.joinable()) return;
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  poller_.wake();
  thread_.join();
  std::vector<Answer> late;
  const MutexLock lock(mutex_);
  closed_ = true;
  late.swap(answers_);
}

void ConnectionLoop::answer(Answer answer) {
  bool first = false;
  {
    const MutexLock lock(mutex_);
    if (closed_) return;
    first = answers_.empty();
    answers_.push_back(std::move(answer));
  }
  if (first) poller_.wake();
}

void ConnectionLoop::wake() {
  if (thread_.joinable()) poller_.wake();
}

bool ConnectionLoop::stopping() {
  const MutexLock lock(mutex_);
  return stopping_;
}

void ConnectionLoop::run() {
  std::optional<RealClock::time_point> drain_end;
  while (!drain_end || (!connections_.empty() && RealClock::now() < *drain_end)) {
    auto timeout = deadlines_.wait(options_.now());
    if (drain_end) timeout = std::chrono::milliseconds(20);
    for (const Poller::Event& event : poller_.wait(timeout)) {
      if (event.id < kFirstConnection) {
        accept_all(event.id - 1);
      } else {
        on_event(event.id);
      }
    }
    take_answers();
    for (const uint64_t id : deadlines_.take_due(options_.now())) on_due(id);
    if (!drain_end && stopping()) {
      begin_drain();
      drain_end = RealClock::now() + options_.drain;
    }
  }
  connections_.clear();
}

void ConnectionLoop::begin_drain() {
  draining_ = true;
  listeners_.clear();
  std::vector<uint64_t> unused;
  for (const auto& [id, c] : connections_) {
    if (!c.being_answered()) unused.push_back(id);
  }
  for (const uint64_t id : unused) drop(id);
}

void ConnectionLoop::take_answers() {
  std::vector<Answer> answers;
  {
    const MutexLock lock(mutex_);
    answers.swap(answers_);
  }
  for (Answer& answer : answers) {
    const uint64_t id = answer.connection;
    const auto it = connections_.find(id);
    if (it != connections_.end()) {
      finish(id, it->second, std::move(answer));
    } else if (answer.stream) {
      hub_.release(answer.slot);
    }
  }
}

void ConnectionLoop::on_event(uint64_t id) {
  const auto it = connections_.find(id);
  if (it == connections_.end()) return;
  switch (it->second.state) {
    case State::kReading:
      return read(id, it->second);
    case State::kWriting:
      return write(id, it->second);
    case State::kLingering:
      return discard(id, it->second);
    case State::kHandling:
    case State::kDelaying:
      return;
  }
}

void ConnectionLoop::on_due(uint64_t id) {
  const auto it = connections_.find(id);
  if (it == connections_.end()) return;
  Connection& c = it->second;
  if (c.state == State::kDelaying) return begin_writing(id, c);
  if (c.state != State::kReading || c.reader.idle()) return drop(id);
  refuse(id, c, problem_response(408, "request_timeout", "the request took too long to arrive"));
}

// Peeks at the first bytes on a TLS listener. Returns false if there are none or they are HTTP.
bool ConnectionLoop::detect_tls(uint64_t id, Connection& c) {
  const ssize_t n = recv(c.io->fd(), scratch_.data(), scratch_.size(), MSG_DONTWAIT | MSG_PEEK);
  if (n < 0 && (would_block() || errno == EINTR)) {
    arm(id, c, EPOLLIN);
    return false;
  }
  if (n <= 0) {
    drop(id);
    return false;
  }
  const std::string_view seen(scratch_.data(), static_cast<size_t>(n));
  if (seen.front() >= 'A' && seen.front() <= 'Z') {
    c.reader.feed(seen.substr(0, seen.find('\n') + 1));  // gives format_error the target, if any
    c.io = make_plain_stream(c.io->release());
    c.handshake = Handshake::kDone;
    refuse(id, c,
           problem_response(Error{Code::kInvalid,
                                  "tls_required",
                                  "this port requires TLS, but the request was plain HTTP",
                                  "use https:// instead of http://",
                                  {}}));
    return false;
  }
  c.handshake = Handshake::kRunning;
  due_in(id, options_.request_timeout);
  return true;
}

void ConnectionLoop::read(uint64_t id, Connection& c) {
  if (c.handshake == Handshake::kAwaited && !detect_tls(id, c)) return;
  size_t n = 0;
  const ByteStream::Io done = c.io->read(scratch_.data(), scratch_.size(), n);
  if (done == ByteStream::Io::kGone) return drop(id);
  if (c.handshake == Handshake::kRunning && c.io->established()) {
    c.handshake = Handshake::kDone;
    due_in(id, options_.idle_timeout);
  }
  if (done == ByteStream::Io::kBlocked) return arm(id, c, c.io->waits_for());
  if (c.reader.idle()) due_in(id, options_.request_timeout);
  c.reader.feed({scratch_.data(), n});
  account(c);
  advance(id, c);
}

// Acts on what the reader has so far.
void ConnectionLoop::advance(uint64_t id, Connection& c) {
  if (c.reader.state() == RequestReader::State::kBad) {
    const Rejection& why = c.reader.rejection();
    return refuse(id, c, problem_response(why.status, why.reason, why.message, why.hint));
  }
  if (!fit_buffers(id, c)) return;
  if (c.reader.state() == RequestReader::State::kMore) {
    if (c.reader.take_expectation()) {
      // Any unsent part is sent before the response.
      bool progress = false;
      c.out.push(std::string("HTTP/1.1 100 Continue\r\n\r\n"));
      if (c.out.send(*c.io, progress) == OutQueue::Sent::kGone) return drop(id);
    }
    return arm(id, c, EPOLLIN);
  }
  RawRequest request = c.reader.take();
  c.state = State::kHandling;
  c.in_flight = request.body.size();
  account(c);
  deadlines_.clear(id);
  queue_.push({id, std::move(request), c.peer});
}

// After a response, parses a pipelined request or waits for the next one.
void ConnectionLoop::expect_request(uint64_t id, Connection& c) {
  c.state = State::kReading;
  c.out.clear();
  c.reader.feed("");
  account(c);
  due_in(id, c.reader.idle() ? options_.idle_timeout : options_.request_timeout);
  advance(id, c);
}

void ConnectionLoop::refuse(uint64_t id, Connection& c, Response response) {
  application_.format_error(c.reader.partial().target, response);
  add_date(response);
  Answer answer;
  answer.bytes = writer_.write(c.reader.partial(), response, false).bytes;
  c.reader = RequestReader(options_.limits);
  finish(id, c, std::move(answer));
}

void ConnectionLoop::finish(uint64_t id, Connection& c, Answer answer) {
  c.in_flight = 0;
  c.begun = false;
  account(c);
  if (answer.stream) {
    poller_.remove(c.io->fd());
    c.out.push(std::move(answer.bytes));
    hub_.adopt({answer.slot, std::move(c.io), std::move(c.out), std::move(answer.stream),
                answer.chunked, answer.heartbeat, std::move(answer.still_allowed)});
    return drop(id);
  }
  c.out.push(std::move(answer.bytes));
  c.out.push(std::move(answer.body));
  c.close_after = !answer.keep_alive || draining_;
  if (answer.delay.count() == 0 || draining_) return begin_writing(id, c);
  c.state = State::kDelaying;
  due_in(id, answer.delay);
}

void ConnectionLoop::begin_writing(uint64_t id, Connection& c) {
  c.state = State::kWriting;
  due_in(id, options_.write_timeout);
  write(id, c);
}

void ConnectionLoop::write(uint64_t id, Connection& c) {
  bool progress = false;
  const OutQueue::Sent sent = c.out.send(*c.io, progress);
  if (sent == OutQueue::Sent::kGone) return drop(id);
  if (progress) due_in(id, options_.write_timeout);
  if (sent == OutQueue::Sent::kBlocked) return arm(id, c, c.io->waits_for());
  if (c.close_after || draining_) return linger(id, c);
  expect_request(id, c);
}

// Closing with unread bytes in the socket would reset the connection and could destroy the answer
// on its way.
void ConnectionLoop::linger(uint64_t id, Connection& c) {
  if (draining_) return drop(id);
  c.state = State::kLingering;
  c.out.clear();
  c.io->finish();
  due_in(id, options_.linger);
  discard(id, c);
}

void ConnectionLoop::discard(uint64_t id, Connection& c) {
  // The data is discarded, so it need not be decrypted.
  const ssize_t n = recv(c.io->fd(), scratch_.data(), scratch_.size(), MSG_DONTWAIT);
  if (n == 0 || (n < 0 && !would_block() && errno != EINTR)) return drop(id);
  if (n > 0) c.discarded += static_cast<size_t>(n);
  if (c.discarded > kMaxDiscarded) return drop(id);
  arm(id, c, EPOLLIN);
}

// Enables a single event, so that a connection does not wake the loop while a worker handles it.
void ConnectionLoop::arm(uint64_t id, const Connection& c, uint32_t events) {
  poller_.modify(c.io->fd(), id, events | EPOLLONESHOT);
}

void ConnectionLoop::due_in(uint64_t id, std::chrono::milliseconds delay) {
  deadlines_.set(id, options_.now() + delay);
}

void ConnectionLoop::account(Connection& c) {
  c.bytes.set(c.reader.held() + c.in_flight);
}

void ConnectionLoop::drop(uint64_t id) {
  const auto it = connections_.find(id);
  if (it == connections_.end()) return;
  Connection& c = it->second;
  if (c.io) poller_.remove(c.io->fd());
  deadlines_.clear(id);
  --counts_[static_cast<size_t>(c.peer.transport)];
  connections_.erase(it);
}

}  // namespace clusterctl::http
