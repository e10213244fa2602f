// The interface through which the command line sends requests to a daemon and reads streams.
// It hides the transport, so that commands can be tested against a fake; the real client is in
// curl_client.h. One thread per client.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl::client {

// Polled about ten times a second during a wait. Returns false to stop waiting.
using KeepGoing = std::function<bool()>;

struct Request {
  std::string method = "GET";
  std::string path;  // "/v1/nodes/n1"; variable parts through escape()
  std::vector<std::pair<std::string, std::string>> query;  // unescaped
  std::optional<Json> body;
  std::map<std::string, std::string> headers;  // e.g. Idempotency-Key, If-Match
  KeepGoing keep_going = nullptr;              // lets send() be interrupted; may be null
};

struct Response {
  int status = 0;
  std::string etag;
  std::string text;  // the body
  Json json;         // the body, when the answer says that it is JSON
};

// Receives the pieces of a body as they arrive. Returns false to stop.
using Receive = std::function<bool(std::string_view)>;

class RestClient {
 public:
  virtual ~RestClient() = default;
  // Sends a request. An answer other than 2xx becomes an Error with the daemon's code, message,
  // hint and problems. Without an answer it fails with kUnavailable: "unreachable" if no connection
  // was made (the request had no effect), "connection_lost" if it may have had one, "interrupted"
  // if `keep_going` returned false.
  virtual Result<Response> send(const Request& request) = 0;
  // Passes the body to `receive` without buffering it or limiting its time or size. Succeeds when
  // the body ends or a callback returns false.
  virtual Status stream(const Request& request, const Receive& receive,
                        const KeepGoing& keep_going) = 0;
  // Returns the current server, for messages: "unix:/run/clusterctl/clusterctl.sock".
  virtual std::string server() const = 0;
  // Returns the URLs of all controllers as the last good answer named them, or none without a
  // group.
  virtual std::vector<std::string> controllers() const { return {}; }
};

// Percent-encodes everything but unreserved characters: one path segment or query value.
std::string escape(std::string_view text);
// Returns the path and query as they appear in the request line.
std::string target(const Request& request);

// Returns the Error for an answer that cannot be from a daemon. `why` describes the answer.
Error foreign_answer(std::string_view server, std::string_view why);
// Builds an Error from a non-2xx answer, using its problem+json body or else its status.
Error error_from_answer(int status, std::string_view body);

}  // namespace clusterctl::client
