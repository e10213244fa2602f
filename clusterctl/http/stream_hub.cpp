#include "http/stream_hub.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/log.h"

namespace clusterctl::http {
namespace {

constexpr int kStepsAtOnce = 16;           // then the other streams have their turn
constexpr size_t kMaxReceived = 64 << 10;  // bytes that a client may send during a stream
constexpr std::string_view kHeartbeat = ": heartbeat\n\n";

void push(OutQueue& out, std::string text, bool chunked) {
  if (text.empty()) return;
  out.push(chunked ? fmt::format("{:x}\r\n{}\r\n", text.size(), text) : std::move(text));
}

void push(OutQueue& out, SharedText text, bool chunked) {
  if (!text || text->empty()) return;
  if (chunked) out.push(fmt::format("{:x}\r\n", text->size()));
  out.push(std::move(text));
  if (chunked) out.push(std::string("\r\n"));
}

}  // namespace

// Messages from other threads to the stream thread. Wake functions share ownership of it, so it may
// outlive the hub.
struct StreamHub::Mailbox {
  Mutex mutex;
  Poller* poller GUARDED_BY(mutex) = nullptr;
  bool stopping GUARDED_BY(mutex) = false;
  std::vector<uint64_t> woken GUARDED_BY(mutex);
  std::vector<uint64_t> evicted GUARDED_BY(mutex);
  std::vector<NewStream> fresh GUARDED_BY(mutex);

  void wake(uint64_t id) {
    const MutexLock lock(mutex);
    if (!poller) return;
    woken.push_back(id);
    if (woken.size() == 1) poller->wake();
  }
};

StreamHub::StreamHub(StreamOptions options)
    : options_(std::move(options)),
      slots_(options_.max_streams),
      mailbox_(std::make_shared<Mailbox>()) {}

StreamHub::~StreamHub() {
  stop();
}

Status StreamHub::start() {
  if (auto opened = poller_.open(); !opened) return opened;
  {
    const MutexLock lock(mailbox_->mutex);
    mailbox_->poller = &poller_;
    mailbox_->stopping = false;
  }
  thread_ = std::thread([this] { run(); });
  return {};
}

void StreamHub::stop() {
  if (!thread_.joinable()) return;
  {
    const MutexLock lock(mailbox_->mutex);
    mailbox_->stopping = true;
    poller_.wake();
  }
  thread_.join();
}

uint64_t StreamHub::reserve(const Peer& peer) {
  const uint64_t slot = ++last_id_;
  const uint64_t loser = slots_.claim(slot, peer);
  if (loser == slot) return 0;
  if (loser == 0) return slot;
  const MutexLock lock(mailbox_->mutex);
  mailbox_->evicted.push_back(loser);
  if (mailbox_->poller) poller_.wake();
  return slot;
}

void StreamHub::adopt(NewStream stream) {
  {
    const MutexLock lock(mailbox_->mutex);
    if (mailbox_->poller) {
      mailbox_->fresh.push_back(std::move(stream));
      poller_.wake();
      return;
    }
  }
  release(stream.slot);  // stopped: the connection closes with `stream`
}

void StreamHub::wake() {
  const MutexLock lock(mailbox_->mutex);
  if (mailbox_->poller) poller_.wake();
}

void StreamHub::run() {
  while (true) {
    const auto& events = poller_.wait(deadlines_.wait(options_.now()));
    for (const Poller::Event& event : events) on_event(event.id, event.events);
    {
      const MutexLock lock(mailbox_->mutex);
      if (mailbox_->stopping) break;
    }
    take_mail();
    for (const uint64_t id : deadlines_.take_due(options_.now())) on_due(id);
  }
  std::vector<NewStream> rest;
  {
    const MutexLock lock(mailbox_->mutex);
    mailbox_->poller = nullptr;
    rest.swap(mailbox_->fresh);
  }
  for (const NewStream& stream : rest) release(stream.slot);
  while (!streams_.empty()) close(streams_.begin()->first);
}

void StreamHub::take_mail() {
  std::vector<uint64_t> woken, evicted;
  std::vector<NewStream> fresh;
  {
    const MutexLock lock(mailbox_->mutex);
    woken.swap(mailbox_->woken);
    evicted.swap(mailbox_->evicted);
    fresh.swap(mailbox_->fresh);
  }
  for (const uint64_t id : evicted) close(id);
  for (NewStream& stream : fresh) open(std::move(stream));
  for (const uint64_t id : woken) {
    const auto it = streams_.find(id);
    if (it != streams_.end() && !it->second.blocked) pump(id, it->second);
    pump_subscribers(id);
  }
}

void StreamHub::open(NewStream fresh) {
  const uint64_t id = fresh.slot;
  if (!slots_.holds(id)) return;  // It was evicted on its way here.
  Stream& stream = streams_[id];
  stream.io = std::move(fresh.io);
  stream.out = std::move(fresh.out);
  stream.may_receive = stream.io->received() + kMaxReceived;
  stream.source = std::move(fresh.source);
  stream.chunked = fresh.chunked;
  stream.heartbeat = fresh.heartbeat;
  stream.still_allowed = std::move(fresh.still_allowed);
  stream.quiet_since = options_.now();
  if (!poller_.add(stream.io->fd(), id, EPOLLIN | EPOLLRDHUP)) return close(id);
  stream.source->start([box = mailbox_, id] { box->wake(id); });
  pump(id, stream);
}

void StreamHub::on_event(uint64_t id, uint32_t events) {
  const auto it = streams_.find(id);
  if (it == streams_.end()) return;
  Stream& stream = it->second;
  if ((events & (EPOLLHUP | EPOLLERR | EPOLLRDHUP)) != 0 || !client_present(stream)) {
    return close(id);
  }
  const bool was_blocked = stream.blocked;
  if ((events & stream.awaits) != 0) stream.blocked = false;
  update_events(id, stream);
  if (was_blocked && !stream.blocked) pump(id, stream);
}

void StreamHub::on_due(uint64_t id) {
  const auto it = streams_.find(id);
  if (it == streams_.end()) return poll_topic(id);
  Stream& stream = it->second;
  const Steady now = options_.now();
  if (stream.blocked) {
    // The socket may have filled just now, while another deadline was handled.
    const Steady last = stream.quiet_since + options_.write_timeout;
    return now >= last ? close(id) : deadlines_.set(id, last);
  }
  if (stream.heartbeat && now >= stream.quiet_since + options_.heartbeat) {
    push(stream.out, std::string(kHeartbeat), stream.chunked);
  }
  pump(id, stream);
}

// Sends and pulls until the client blocks or the source has no more data.
void StreamHub::pump(uint64_t id, Stream& stream) {
  if (!client_allowed(stream)) return close(id);
  for (int i = 0; i < kStepsAtOnce; ++i) {
    if (!flush(stream)) return close(id);
    if (stream.blocked) {
      update_events(id, stream);
      deadlines_.set(id, stream.quiet_since + options_.write_timeout);
      return;
    }
    if (stream.ended) {
      stream.io->finish();
      return close(id);
    }
    bool more = false;
    try {
      more = step(id, stream);
    } catch (const std::exception& e) {
      log::error("a stream failed: {}", e.what());
      return close(id);
    }
    if (!more) return schedule(id, stream);
  }
  deadlines_.set(id, options_.now());
}

// Pulls the source once. Returns false if it has nothing now.
bool StreamHub::step(uint64_t id, Stream& stream) {
  StreamStep step = stream.source->next();
  switch (step.kind) {
    case StreamStep::Kind::kData:
      push(stream.out, std::move(step.text), stream.chunked);
      push(stream.out, std::move(step.shared), stream.chunked);
      return true;
    case StreamStep::Kind::kEnd:
      push(stream.out, std::move(step.text), stream.chunked);
      if (stream.chunked) stream.out.push(std::string("0\r\n\r\n"));
      stream.ended = true;
      return true;
    case StreamStep::Kind::kIdle:
      return step.topic && join(id, stream, std::move(step.topic));
  }
  return false;
}

// Returns true if the topic was not watched before. The caller must then pull the source again, or
// it would miss data that arrived since the last pull.
bool StreamHub::join(uint64_t id, Stream& stream, std::shared_ptr<Topic> topic) {
  const auto known = subscription_of_.find(topic.get());
  if (known != subscription_of_.end() && known->second == stream.subscription) return false;
  leave(id, stream);
  const bool fresh = known == subscription_of_.end();
  const uint64_t number = fresh ? ++last_id_ : known->second;
  Subscription& subscription = subscriptions_[number];
  subscription.members.insert(id);
  stream.subscription = number;
  if (!fresh) return false;
  subscription.topic = std::move(topic);
  subscription_of_[subscription.topic.get()] = number;
  subscription.topic->start([box = mailbox_, number] { box->wake(number); });
  if (const auto every = subscription.topic->poll())
    deadlines_.set(number, options_.now() + *every);
  return true;
}

void StreamHub::leave(uint64_t id, Stream& stream) {
  const auto it = subscriptions_.find(std::exchange(stream.subscription, 0));
  if (it == subscriptions_.end()) return;
  it->second.members.erase(id);
  if (!it->second.members.empty()) return;
  it->second.topic->stop();
  subscription_of_.erase(it->second.topic.get());
  deadlines_.clear(it->first);
  subscriptions_.erase(it);
}

void StreamHub::poll_topic(uint64_t number) {
  const auto it = subscriptions_.find(number);
  if (it == subscriptions_.end()) return;
  const std::shared_ptr<Topic> topic = it->second.topic;
  if (const auto every = topic->poll()) deadlines_.set(number, options_.now() + *every);
  if (topic->changed()) pump_subscribers(number);
}

void StreamHub::pump_subscribers(uint64_t number) {
  const auto it = subscriptions_.find(number);
  if (it == subscriptions_.end()) return;
  const std::vector<uint64_t> members(it->second.members.begin(), it->second.members.end());
  for (const uint64_t id : members) {
    const auto stream = streams_.find(id);
    if (stream != streams_.end() && !stream->second.blocked) pump(id, stream->second);
  }
}

// Returns false if the client is gone or has lost access. Sets `blocked` if its socket is full.
bool StreamHub::flush(Stream& stream) {
  if (stream.out.empty()) return true;
  if (!client_allowed(stream)) return false;
  bool progress = false;
  const Steady begun = options_.now();
  const OutQueue::Sent sent = stream.out.send(*stream.io, progress);
  if (progress) stream.quiet_since = begun;
  stream.blocked = sent == OutQueue::Sent::kBlocked;
  if (stream.blocked) stream.awaits = stream.io->waits_for();
  return sent != OutQueue::Sent::kGone;
}

// Selects the epoll events for a stream. EPOLLIN is off while a read waits to write, because the
// unread input would wake the loop forever.
void StreamHub::update_events(uint64_t id, const Stream& stream) {
  uint32_t events = EPOLLRDHUP;
  if (!stream.read_blocked) events |= EPOLLIN;
  if (stream.blocked) events |= stream.awaits;
  if (stream.read_blocked) events |= EPOLLOUT;
  poller_.modify(stream.io->fd(), id, events);
}

void StreamHub::schedule(uint64_t id, const Stream& stream) {
  std::optional<Steady> due;
  if (stream.heartbeat) due = stream.quiet_since + options_.heartbeat;
  if (stream.still_allowed) {
    const Steady next = stream.access_checked + options_.heartbeat;
    if (!due || next < *due) due = next;
  }
  if (due) {
    deadlines_.set(id, *due);
  } else {
    deadlines_.clear(id);
  }
}

// Discards the client's input. Returns false if the client has closed or has sent too much.
bool StreamHub::client_present(Stream& stream) {
  std::array<char, 4096> scratch;
  while (stream.io->received() <= stream.may_receive) {
    size_t n = 0;
    const ByteStream::Io done = stream.io->read(scratch.data(), scratch.size(), n);
    stream.read_blocked = done == ByteStream::Io::kBlocked && stream.io->waits_for() == EPOLLOUT;
    if (done != ByteStream::Io::kDone) return done == ByteStream::Io::kBlocked;
  }
  return false;
}

bool StreamHub::client_allowed(Stream& stream) const {
  stream.access_checked = options_.now();
  return !stream.still_allowed || stream.still_allowed();
}

void StreamHub::close(uint64_t id) {
  const auto it = streams_.find(id);
  if (it == streams_.end()) return;
  poller_.remove(it->second.io->fd());
  deadlines_.clear(id);
  leave(id, it->second);
  streams_.erase(it);
  release(id);
}

}  // namespace clusterctl::http
