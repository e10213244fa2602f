// One ssh process that runs the program of a quick look on a node and passes requests to it.
// One thread at a time may use it. Its destructor ends the process.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "base/error.h"
#include "base/files.h"
#include "base/process.h"

namespace clusterctl::look {

// The reason of an Error if the node could not be reached. Any other means that it refused.
inline constexpr std::string_view kNoConnection = "no_connection";

class Session {
 public:
  // Starts the process. `opening` is sent before the first request.
  static Result<std::unique_ptr<Session>> open(ProcessSpec ssh, std::string opening);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Sends one line and returns the answer's JSON text. After an Error the session is useless.
  Result<std::string> ask(const std::string& request, std::chrono::milliseconds limit,
                          const std::stop_token& stop);
  // Returns true once if the node has asked for a look since the last request. It does not wait.
  bool has_rung();
  // Lets ssh log out, which takes a moment. Without this the node logs a broken connection.
  void log_out();

 private:
  Session() = default;
  bool transfer(int wait_ms);
  std::optional<std::string> take_answer();
  void read_errors();
  Error failure(bool timed_out);

  pid_t pid_ = 0;
  Fd socket_, errors_;
  std::string unsent_, received_, error_text_;
  bool has_answered_ = false, rung_ = false;
};

}  // namespace clusterctl::look
