// The event loop that accepts connections, reads requests and writes responses on one thread.
// Slow, silent and half-open clients therefore cost a little memory but never a worker. Complete
// requests go to `dispatch`, and responses come back through answer(). Public members may be called
// from any thread.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/annotations.h"
#include "base/poller.h"
#include "http/application.h"
#include "http/engine_options.h"
#include "http/listener.h"
#include "http/response_writer.h"
#include "http/stream_hub.h"

namespace clusterctl::http {

// A serialized response that a worker hands back to the loop.
struct Answer {
  uint64_t connection = 0;
  std::string bytes;  // the whole response, or only its head if `body` or `stream` is set
  SharedText body;    // sent after `bytes`
  bool keep_alive = false;
  // If this is set, a slot in the hub has been reserved for it.
  std::unique_ptr<StreamSource> stream;
  bool chunked = true, heartbeat = false;
  StillAllowed still_allowed = {};
};

class ConnectionLoop {
 public:
  // Runs on the loop's thread and must not block.
  using Dispatch = std::function<void(uint64_t connection, RawRequest request, const Peer& peer)>;

  ConnectionLoop(const EngineOptions& options, const Application& application, StreamHub& hub,
                 Dispatch dispatch);
  ~ConnectionLoop();
  ConnectionLoop(const ConnectionLoop&) = delete;
  ConnectionLoop& operator=(const ConnectionLoop&) = delete;

  Status start(std::vector<Listener> listeners);
  // Closes the listeners, lets running requests finish for a while, then closes everything.
  void stop();
  // Queues a response, or discards it if the loop has stopped.
  void answer(Answer answer);
  void wake();
  // Returns the number of open connections on this transport.
  size_t count(Transport transport) const { return counts_[static_cast<size_t>(transport)].load(); }

 private:
  enum class State { kReading, kHandling, kWriting, kLingering };
  // The progress of the TLS handshake. A connection without TLS starts at kDone.
  enum class Handshake { kAwaited, kRunning, kDone };
  struct Connection {
    explicit Connection(const RequestLimits& limits) : reader(limits) {}
    std::unique_ptr<ByteStream> io;
    Peer peer;
    size_t listener = 0;
    State state = State::kReading;
    Handshake handshake = Handshake::kDone;
    RequestReader reader;
    size_t in_flight = 0;  // size of the request that a worker is handling
    size_t held = 0;       // this connection's share of held_
    OutQueue out;
    bool close_after = false;
    size_t discarded = 0;
  };
  struct Accepting {
    explicit Accepting(Listener l) : listener(std::move(l)) {}
    Listener listener;
    size_t connections = 0;
  };

  void run();
  void take_answers();
  bool stopping();
  void begin_drain();
  void on_event(uint64_t id);
  void on_due(uint64_t id);
  void accept_all(size_t index);
  void admit(size_t index, Fd fd);
  bool make_room(size_t index);
  bool detect_tls(uint64_t id, Connection& c);
  void read(uint64_t id, Connection& c);
  void advance(uint64_t id, Connection& c);
  void expect_request(uint64_t id, Connection& c);
  void refuse(uint64_t id, Connection& c, Response response);
  void finish(uint64_t id, Connection& c, Answer answer);
  void write(uint64_t id, Connection& c);
  void linger(uint64_t id, Connection& c);
  void discard(uint64_t id, Connection& c);
  void arm(uint64_t id, const Connection& c, uint32_t events);
  void due_in(uint64_t id, std::chrono::milliseconds delay);
  void account(Connection& c);
  void drop(uint64_t id);

  const EngineOptions& options_;
  const Application& application_;
  StreamHub& hub_;
  const Dispatch dispatch_;
  Poller poller_;
  std::thread thread_;
  Mutex mutex_;
  std::vector<Answer> answers_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool closed_ GUARDED_BY(mutex_) = false;
  std::array<std::atomic<size_t>, 2> counts_{};  // by Transport
  // Only the loop's thread uses the members below.
  std::vector<Accepting> accepting_;
  std::map<uint64_t, Connection> connections_;  // ids grow: the first is the oldest
  Deadlines deadlines_;
  const ResponseWriter writer_;
  std::array<char, 64 << 10> scratch_;
  Fd spare_;  // closed briefly to accept and reject a connection when descriptors run out
  uint64_t last_id_ = 0;
  size_t held_ = 0;
  bool draining_ = false;
};

}  // namespace clusterctl::http
