// A non-blocking probe that connects over TCP and waits for an SSH banner.
// One thread owns it; only wake() may be called from any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"

namespace clusterctl::monitor {

struct Answer {
  uint64_t probe = 0;  // as given to dial()
  bool ssh = false;    // an SSH banner arrived
  std::string why;     // otherwise the reason, in one line
};

class Dialer {
 public:
  virtual ~Dialer() = default;
  // Starts a probe; its answer comes from wait() unless hang_up() comes first. `addr`: an IP
  // address or a host name. All addresses of a name are tried, and one that answers is enough.
  virtual void dial(uint64_t probe, const std::string& addr, int port) = 0;
  virtual void hang_up(uint64_t probe) = 0;
  virtual std::vector<Answer> wait(std::chrono::milliseconds timeout) = 0;
  virtual void wake() = 0;
};

// Returns every IP address of a host name.
using LookUp = std::function<std::vector<std::string>(const std::string& name)>;

// Returns a Dialer that uses real sockets. Host names are resolved and cached by a Resolver, with
// the system's resolver if `look_up` is empty.
Result<std::unique_ptr<Dialer>> make_socket_dialer(LookUp look_up = {});

}  // namespace clusterctl::monitor
