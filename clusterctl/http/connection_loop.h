// The event loop that accepts connections, reads requests and writes responses on one thread.
// Slow, silent and half-open clients therefore cost a little memory but never a worker. Complete
// requests go to the queue, and responses come back through answer(). Public members may be called
// from any thread.
#pragma once

#include <array>
#include <atomic>
#include <deque>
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
#include "http/shares.h"
#include "http/stream_hub.h"
#include "http/work_queue.h"

namespace clusterctl::http {

// A serialized response that a worker hands back to the loop.
struct Answer {
  uint64_t connection = 0;
  std::string bytes;  // the whole response, or only its head if `body` or `stream` is set
  SharedText body;    // sent after `bytes`
  bool keep_alive = false;
  std::unique_ptr<StreamSource> stream;
  uint64_t slot = 0;  // the hub's slot that was reserved for `stream`
  bool chunked = true, heartbeat = false;
  StillAllowed still_allowed = {};
  std::chrono::milliseconds delay{0};
};

class ConnectionLoop {
 public:
  ConnectionLoop(const EngineOptions& options, const Application& application, StreamHub& hub,
                 WorkQueue& queue);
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
  enum class State { kReading, kHandling, kDelaying, kWriting, kLingering };
  // The progress of the TLS handshake. A connection without TLS starts at kDone.
  enum class Handshake { kAwaited, kRunning, kDone };
  struct Connection {
    Connection(const RequestLimits& limits, Peer who, Shares& places, Shares& buffered)
        : peer(std::move(who)), place(places, peer, 1), bytes(buffered, peer, 0), reader(limits) {}
    bool being_answered() const { return state == State::kHandling || state == State::kWriting; }

    std::unique_ptr<ByteStream> io;
    Peer peer;
    Share place, bytes;  // in places_ and buffered_
    size_t listener = 0;
    State state = State::kReading;
    Handshake handshake = Handshake::kDone;
    RequestReader reader;
    size_t in_flight = 0;  // size of the request that a worker is handling
    bool begun = false;    // A worker is known to have taken that request.
    OutQueue out;
    bool close_after = false;
    size_t discarded = 0;
  };
  // Returns the weight of a connection's client, or nothing if the connection must be spared.
  using Ranking = std::function<std::optional<Weight>(const Connection&)>;

  void run();
  void take_answers();
  bool stopping();
  void begin_drain();
  void on_event(uint64_t id);
  void on_due(uint64_t id);
  void accept_all(size_t index);
  void admit(size_t index, Fd fd);
  uint64_t choose_loser(const Ranking& rank);
  bool make_room(const Connection& newcomer);
  bool fit_buffers(uint64_t id, Connection& asking);
  bool detect_tls(uint64_t id, Connection& c);
  void read(uint64_t id, Connection& c);
  void advance(uint64_t id, Connection& c);
  void expect_request(uint64_t id, Connection& c);
  void refuse(uint64_t id, Connection& c, Response response);
  void finish(uint64_t id, Connection& c, Answer answer);
  void begin_writing(uint64_t id, Connection& c);
  void write(uint64_t id, Connection& c);
  void linger(uint64_t id, Connection& c);
  void discard(uint64_t id, Connection& c);
  void arm(uint64_t id, const Connection& c, uint32_t events);
  void due_in(uint64_t id, std::chrono::milliseconds delay);
  static void account(Connection& c);
  void drop(uint64_t id);

  const EngineOptions& options_;
  const Application& application_;
  StreamHub& hub_;
  WorkQueue& queue_;
  Poller poller_;
  std::thread thread_;
  Mutex mutex_;
  std::vector<Answer> answers_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool closed_ GUARDED_BY(mutex_) = false;
  std::array<std::atomic<size_t>, 2> counts_{};  // by Transport
  // Only the loop's thread uses the members below.
  std::vector<Listener> listeners_;
  std::deque<Shares> places_;                   // the connections of each listener
  Shares buffered_;                             // the bytes of all requests
  std::map<uint64_t, Connection> connections_;  // ids grow: the first is the oldest
  Deadlines deadlines_;
  const ResponseWriter writer_;
  std::array<char, 64 << 10> scratch_;
  Fd spare_;  // closed briefly to accept and reject a connection when descriptors run out
  uint64_t last_id_ = 0;
  bool draining_ = false;
};

}  // namespace clusterctl::http
