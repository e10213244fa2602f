// An epoll wrapper that waits for file descriptors and for wake-ups from other threads.
// One thread owns it and waits; only wake() may be called from any thread.
#pragma once

#include <sys/epoll.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl {

class Poller {
 public:
  struct Event {
    uint64_t id = 0;  // as given to add()
    uint32_t events = 0;
  };

  // Must be called before any other method.
  Status open();
  // `events` are EPOLL… flags. The id must not be 0.
  Status add(int fd, uint64_t id, uint32_t events);
  void modify(int fd, uint64_t id, uint32_t events);
  void remove(int fd);
  // Returns the ready events, or none after the timeout or a wake(). Without a timeout it waits
  // indefinitely.
  const std::vector<Event>& wait(std::optional<std::chrono::milliseconds> timeout);
  void wake();

 private:
  Fd epoll_;
  Fd event_;
  std::vector<Event> ready_;
};

}  // namespace clusterctl
