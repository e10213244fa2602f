// Talks with a child process line by line, and answers the questions that ssh asks its user.
// ssh starts this program as its SSH_ASKPASS, which passes each question on through a socket. So no
// answer stands in a file, an argument or the environment. One thread at a time may use a Dialogue.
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

namespace clusterctl::discover {

// This variable names the socket, and makes the program run as askpass().
inline constexpr const char* kAskpassVariable = "CLUSTERCTL_ASKPASS";
// Prints the answer to `question` for ssh, and returns the exit code.
int askpass(const std::string& socket_name, const std::string& question);

struct Utterance {
  enum class Kind { kLine, kQuestion, kEnd, kTimeout };
  Kind kind = Kind::kEnd;
  std::string text = {};
};

class Dialogue {
 public:
  // `limit` is the time for the whole dialogue. Without `questions`, ssh can ask nothing.
  static Result<std::unique_ptr<Dialogue>> start(ProcessSpec spec, bool questions,
                                                 std::chrono::seconds limit, std::stop_token stop);
  // Kills the process and its children.
  ~Dialogue();
  Dialogue(const Dialogue&) = delete;
  Dialogue& operator=(const Dialogue&) = delete;

  // Returns the next line of standard output or standard error, or the next question.
  Utterance next();
  void send(const std::string& text);
  void close_input();
  // Answers the last question of ssh.
  void answer(const std::string& text);
  // The dialogue may take `limit` from now on.
  void allow(std::chrono::seconds limit);

 private:
  Dialogue() = default;
  Status listen(ProcessSpec& spec);
  std::optional<std::string> take_question();

  pid_t pid_ = 0;
  Fd socket_, listener_, asker_;
  std::string received_;
  std::chrono::steady_clock::time_point deadline_;
  std::stop_token stop_;
};

}  // namespace clusterctl::discover
