// Serves all streamed responses on one thread.
// It takes over a connection, pulls the StreamSource whenever the client can take more, sends
// heartbeats and detects disconnects. Public members may be called from any thread.
//
// Before each send and at each heartbeat it checks that the client still has access. If not, it
// breaks off the stream, and the client learns the reason when it reconnects.
//
// At most one step is buffered per client, and identical steps are shared. A client that reads
// nothing is disconnected after the write timeout.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/annotations.h"
#include "base/poller.h"
#include "http/deadlines.h"
#include "http/message.h"
#include "http/stream_slots.h"

namespace clusterctl::http {

struct StreamOptions {
  size_t max_streams = 2000;
  std::chrono::milliseconds heartbeat{15'000};
  // A client that reads nothing for this long is disconnected.
  std::chrono::milliseconds write_timeout{30'000};
  SteadyClock now;
};

// A connection that is handed to the hub. The caller must have reserved a slot for it.
struct NewStream {
  uint64_t slot = 0;
  std::unique_ptr<ByteStream> io;
  OutQueue out;  // the response head, which is sent first
  std::unique_ptr<StreamSource> source;
  bool chunked = true;
  bool heartbeat = true;
  StillAllowed still_allowed = {};
};

class StreamHub {
 public:
  explicit StreamHub(StreamOptions options);
  ~StreamHub();
  StreamHub(const StreamHub&) = delete;
  StreamHub& operator=(const StreamHub&) = delete;

  Status start();
  // Ends all streams without their last chunk, so that clients see a broken stream and not an end.
  void stop();

  // Reserves a slot and returns it, or 0. The end of the stream or release() frees it. If all are
  // in use, a stream of a client that holds more is broken off (stream_slots.h).
  uint64_t reserve(const Peer& peer);
  void release(uint64_t slot) { slots_.release(slot); }
  void adopt(NewStream stream);
  // Rechecks the deadlines, for tests that advance the clock.
  void wake();
  // Returns the number of slots in use.
  size_t count() const { return slots_.count(); }

 private:
  struct Stream {
    std::unique_ptr<ByteStream> io;
    OutQueue out;
    std::unique_ptr<StreamSource> source;
    StillAllowed still_allowed;
    Steady access_checked{};  // time of the last call of still_allowed
    bool chunked = true, heartbeat = true, ended = false, blocked = false;
    uint64_t may_receive = 0;   // limit on the total bytes received from the client
    uint32_t awaits = 0;        // while blocked: the epoll event that sending waits for
    bool read_blocked = false;  // a TLS read waits until the socket is writable
    Steady quiet_since{};       // last time something was sent
    uint64_t subscription = 0;  // key in subscriptions_; 0: none
  };
  // A topic and the streams that wait for it.
  struct Subscription {
    std::shared_ptr<Topic> topic;
    std::set<uint64_t> members;
  };
  struct Mailbox;

  void run();
  void take_mail();
  void open(NewStream fresh);
  void on_event(uint64_t id, uint32_t events);
  void on_due(uint64_t id);
  void pump(uint64_t id, Stream& stream);
  bool step(uint64_t id, Stream& stream);
  bool join(uint64_t id, Stream& stream, std::shared_ptr<Topic> topic);
  void leave(uint64_t id, Stream& stream);
  void poll_topic(uint64_t subscription);
  void pump_subscribers(uint64_t subscription);
  bool flush(Stream& stream);
  void update_events(uint64_t id, const Stream& stream);
  void schedule(uint64_t id, const Stream& stream);
  bool client_present(Stream& stream);
  bool client_allowed(Stream& stream) const;
  void close(uint64_t id);

  const StreamOptions options_;
  StreamSlots slots_;
  std::atomic<uint64_t> last_id_{0};  // A stream's id is its slot.
  Poller poller_;
  const std::shared_ptr<Mailbox> mailbox_;
  std::thread thread_;
  // Only the hub's thread uses the members below.
  std::map<uint64_t, Stream> streams_;
  std::map<uint64_t, Subscription> subscriptions_;  // ids are drawn from last_id_ too
  std::map<const Topic*, uint64_t> subscription_of_;
  Deadlines deadlines_;
};

}  // namespace clusterctl::http
