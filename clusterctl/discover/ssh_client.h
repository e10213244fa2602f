// Builds the commands of the OpenSSH client for a first contact, and collects what it says.
// Its options keep the caller's configuration from sharing a connection, forwarding an agent or
// trusting another key. Any thread.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "discover/dialogue.h"
#include "discover/passwords.h"

namespace clusterctl::discover {

struct SshClient {
  std::vector<std::string> command{"ssh"};  // the program with the arguments for all machines
  std::map<std::string, std::string> env = {};
  Passwords* passwords = nullptr;  // null if nobody can be asked
  std::chrono::seconds connect_timeout{5};
  std::stop_token stop = {};
};

struct Destination {
  std::string host;                       // It must have passed parse_target().
  std::string user = {};                  // empty: ssh decides
  int port = 0;                           // 0: ssh decides
  std::vector<std::string> options = {};  // further arguments of ssh
  std::string proxy = {};                 // the jump host or command on the way, or empty
};

// Returns the arguments that name the destination, which end with its host.
std::vector<std::string> destination_words(const Destination& to);
// Starts ssh with `options`, such as "BatchMode=yes", and the remote command `sh`. It knows the
// host only as `alias`, and no key of it unless `options` give one.
Result<std::unique_ptr<Dialogue>> start_ssh(const SshClient& client, const Destination& to,
                                            const std::string& alias,
                                            const std::vector<std::string>& options,
                                            std::chrono::seconds limit);

// Keeps the last lines that were no part of the dialogue, since they say why it failed.
class Remarks {
 public:
  void add(const std::string& line);
  // Returns the last line that has these words in any case, or "".
  std::string with(std::string_view words) const;
  std::string last() const { return lines_.empty() ? "" : lines_.back(); }

 private:
  std::vector<std::string> lines_;
};

// Returns one short line of valid UTF-8, whatever a machine has sent.
std::string plain_line(std::string_view text);
// Describes a question of ssh that has no answer here, such as that for a one-time code.
Error unanswered_question(const std::string& question);

}  // namespace clusterctl::discover
