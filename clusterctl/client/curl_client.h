// The libcurl implementation of RestClient, for Unix sockets, TCP and TLS. One thread.
// It tries several servers and stays with the first that answers. Connecting times out after 3 s,
// and answers are limited in size and time. It follows no redirects and uses no proxy for local
// servers.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/files.h"
#include "client/endpoint.h"
#include "client/rest_client.h"

namespace clusterctl::client {

// The status and headers by which an answer describes a group of controllers.
struct AnswerHead {
  Endpoint from;
  int status = 0;
  std::string controllers = {};  // the header Clusterctl-Controllers
  bool stale = false;            // the header Clusterctl-Stale
  std::string problem = {};      // the body of an error
};

struct Settings {
  std::vector<Endpoint> endpoints;
  std::string token;  // empty: none; never sent in the clear to another machine
  // Trust for https:// servers. The pin overrides the file; without either, the system's
  // authorities apply.
  std::string ca_pin;  // SHA-256 of the authority's certificate, 64 lower-case digits, or empty
  fs::path ca_file;    // authorities in PEM, or empty
  std::string user_agent = "clusterctl";
  std::chrono::milliseconds connect_timeout{3000};
  std::chrono::milliseconds request_timeout{60000};
  // The idle timeout of a stream. The daemon sends a heartbeat every 15 s.
  std::chrono::seconds silence{45};
  size_t max_answer_bytes = 64 << 20;  // the limit for send()
  // Called with the Retry-After of a 429 answer. It waits and returns true to retry. If it is null,
  // a 429 is an Error at once.
  std::function<bool(std::chrono::seconds, const KeepGoing&)> wait_before_retry = nullptr;
  // Called for each answer: before the body of a good one, and after that of an error. May be null.
  std::function<void(const AnswerHead&)> on_answer = nullptr;
  // For leader_client.h: the controllers that are known from earlier commands, and a function that
  // keeps them when they change. It may be null.
  std::vector<std::string> controllers = {};
  std::function<void(const std::vector<std::string>&)> on_controllers = nullptr;
};
std::unique_ptr<RestClient> make_curl_client(Settings settings);

// Returns true for the statuses with which the daemon or a proxy says that nobody serves.
constexpr bool is_unavailable_status(int status) {
  return status >= 502 && status <= 504;
}

}  // namespace clusterctl::client
