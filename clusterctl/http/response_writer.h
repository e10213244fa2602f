// Writes the status line, headers and body of a response as HTTP/1.1.
// Any thread.
#pragma once

#include <chrono>
#include <string>

#include "http/message.h"
#include "http/request_reader.h"

namespace clusterctl::http {

bool accepts_gzip(const Headers& headers);
// Adds the Date header with the current time.
void add_date(Response& response);

class ResponseWriter {
 public:
  // `idle` is the keep-alive timeout that is announced to clients.
  explicit ResponseWriter(std::chrono::milliseconds idle);

  // The bytes of an answer are `bytes`, followed by `body` if there is one. `body` is the
  // response's own shared text, which is not copied.
  struct Written {
    std::string bytes;
    SharedText body;
  };
  // Text and JSON are compressed for clients that accept gzip.
  Written write(const RawRequest& request, const Response& response, bool keep_alive) const;

 private:
  const std::chrono::seconds idle_;
};

// Returns the head of a streamed response. The body is chunked for HTTP/1.1; for HTTP/1.0 it ends
// when the connection closes.
std::string stream_head(const RawRequest& request, const Response& response);

}  // namespace clusterctl::http
