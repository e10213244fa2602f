// This queue holds complete requests until a worker is free. Any thread may use it.
// Networks (shares.h) take turns, so one with many waiting requests does not delay the others.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "base/annotations.h"
#include "http/request_reader.h"

namespace clusterctl::http {

struct Work {
  uint64_t connection = 0;
  RawRequest request;
  Peer peer;
};

class WorkQueue {
 public:
  void push(Work work) EXCLUDES(mutex_);
  // Waits for a request. Returns nothing after stop().
  std::optional<Work> take() EXCLUDES(mutex_);
  // Removes the connection's request. Returns false if a worker has taken it already.
  bool cancel(uint64_t connection, const Peer& peer) EXCLUDES(mutex_);
  void stop() EXCLUDES(mutex_);

 private:
  struct Lane {
    std::string network;
    std::deque<Work> waiting = {};  // is never empty
  };
  using Lanes = std::list<Lane>;

  void remove_if_empty(Lanes::iterator lane) REQUIRES(mutex_);

  Mutex mutex_;
  CondVar changed_;
  Lanes lanes_ GUARDED_BY(mutex_);  // The first has the next turn.
  std::map<std::string, Lanes::iterator> lane_of_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
};

}  // namespace clusterctl::http
