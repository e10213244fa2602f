// The state of one transfer of libcurl, and the callbacks that fill it. One thread.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "client/curl_client.h"

namespace clusterctl::client {

struct Transfer {
  size_t limit = 0;  // of `body`
  const Receive* receive = nullptr;
  AnswerHead head = {};
  std::function<void(const AnswerHead&)> on_answer = nullptr;

  void* handle = nullptr;  // libcurl's
  std::string body = {};   // everything, or only an error's when `receive` is set
  bool too_large = false;
  bool foreign = false;    // the stream has a content type that the daemon never sends
  bool stopped = false;    // the receiver asked to stop
  bool sent = false;       // a connection was ready, so the request may have arrived
  bool got_bytes = false;  // anything at all came back
  std::string etag = {};
  std::string content_type = {};
  int retry_after = 0;  // seconds; 0 if absent

  // Sets the callbacks of libcurl's handle. This object must not move while they are in use.
  void attach(void* curl);
  bool success() const { return head.status >= 200 && head.status < 300; }
  // Describes a connection that was established but gave no complete answer. `curl_code` is
  // libcurl's result, and `waited` is the timeout that applied.
  Error lost(int curl_code, std::chrono::duration<double> waited) const;
};

}  // namespace clusterctl::client
