// A RestClient that finds the leader of a group of controllers, and follows it when it changes.
// It adds nothing while the server is a single controller. One thread.
//
// A standby's socket names the leader and hands out a pass for it. Over TCP only the leader
// answers, and it names all controllers in each answer. A request is sent again only if it had no
// effect or if a second one changes nothing.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/curl_client.h"
#include "client/rest_client.h"
#include "client/sse_reader.h"

namespace clusterctl::client {

struct LeaderSearch {
  std::function<std::unique_ptr<RestClient>(Settings)> connect;
  Timer& timer;
  // How long to wait for a leader. A takeover takes up to 25 s. A request's timeout limits it too.
  std::chrono::milliseconds patience{40000};
  // These may be null.
  KeepGoing keep_going = nullptr;            // is asked while there is no leader
  std::function<void()> on_wait = nullptr;   // is called repeatedly once a wait is noticeable
  std::function<void()> on_stale = nullptr;  // is called for each answer that may be out of date
};

std::unique_ptr<RestClient> make_leader_client(Settings settings, LeaderSearch search);

}  // namespace clusterctl::client
