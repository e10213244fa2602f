// An incremental parser of server-sent events, and a follower that reconnects. One thread.
// The follower resumes from its cursor, so a restart or a new leader only pauses the stream.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "client/rest_client.h"

namespace clusterctl::client {

struct SseMessage {
  std::string id;  // the last id seen, even if this message had none
  std::string event = "message";
  std::string data;
};
using OnMessage = std::function<bool(const SseMessage&)>;  // returns false to stop

class SseParser {
 public:
  static constexpr size_t kMaxLine = 1 << 20;
  static constexpr size_t kMaxData = 4 << 20;

  // Calls `on_message` for every message that this piece completes. Returns false if the callback
  // did, or if a limit was exceeded (see broken()).
  bool feed(std::string_view piece, const OnMessage& on_message);
  bool broken() const { return broken_; }

 private:
  bool take_line(const OnMessage& on_message);
  void take_field(std::string_view name, std::string_view value);

  std::string line_;
  std::string event_, data_, last_id_;
  bool has_data_ = false, skip_lf_ = false, first_line_ = true, broken_ = false;
};

// The follower's clock, which tests replace so that they need not sleep.
class Timer {
 public:
  virtual ~Timer() = default;
  virtual std::chrono::milliseconds now() const = 0;  // monotonic
  virtual void sleep(std::chrono::milliseconds d) = 0;
};
class SystemTimer final : public Timer {
 public:
  std::chrono::milliseconds now() const override;
  void sleep(std::chrono::milliseconds d) override;
};

struct Follow {
  Request request;
  std::string cursor;                              // value of `since`; empty: from the start
  std::chrono::milliseconds give_up_after{30000};  // without a connection
  OnMessage on_message;
  KeepGoing keep_going;
  std::function<void()> on_lost;  // called once per outage
};

// Follows a stream. Returns true if `on_message` stopped it, and false if `keep_going` did.
// Permanent errors (404, 401 …) fail at once; a lost connection or 503 is retried for
// `give_up_after`.
Result<bool> follow(RestClient& rest, Timer& timer, Follow what);

}  // namespace clusterctl::client
