#include "client/transfer.h"

#include <curl/curl.h>

#include <cstdlib>
#include <format>

#include "base/numbers.h"
#include "base/strings.h"

namespace clusterctl::client {
namespace {

// Checks for the content types of the daemon's streams, so that a web page is not shown as a log.
bool is_stream(const std::string& content_type) {
  for (const char* kind :
       {"text/event-stream", "text/plain", "application/x-ndjson", "application/octet-stream"}) {
    if (content_type.starts_with(kind)) return true;
  }
  return false;
}

size_t on_body(char* data, size_t, size_t size, void* user) {
  Transfer& t = *static_cast<Transfer*>(user);
  if (t.receive && t.success()) {
    t.foreign = !is_stream(t.content_type);
    if (t.foreign) return 0;
    if ((*t.receive)({data, size})) return size;
    t.stopped = true;
    return 0;
  }
  if (t.body.size() + size > t.limit) {
    t.too_large = true;
    return 0;
  }
  t.body.append(data, size);
  return size;
}

void end_head(Transfer& t) {
  long status = 0;
  curl_easy_getinfo(t.handle, CURLINFO_RESPONSE_CODE, &status);
  t.head.status = static_cast<int>(status);
  if (t.success() && t.on_answer) t.on_answer(t.head);
}

size_t on_header(char* data, size_t, size_t size, void* user) {
  Transfer& t = *static_cast<Transfer*>(user);
  t.got_bytes = true;
  const std::string_view line(data, size);
  if (line == "\r\n" || line == "\n") end_head(t);
  const size_t colon = line.find(':');
  if (colon == std::string_view::npos) return size;
  const std::string name = lower(line.substr(0, colon));
  if (name == "etag") t.etag = trim(line.substr(colon + 1));
  if (name == "content-type") t.content_type = lower(trim(line.substr(colon + 1)));
  if (name == "clusterctl-controllers") t.head.controllers = trim(line.substr(colon + 1));
  if (name == "clusterctl-stale") t.head.stale = true;
  if (name == "retry-after")
    t.retry_after = static_cast<int>(parse_whole_number(trim(line.substr(colon + 1))).value_or(0));
  return size;
}

int on_connected(void* user, char*, char*, int, int) {
  static_cast<Transfer*>(user)->sent = true;
  return CURL_PREREQFUNC_OK;
}

}  // namespace

void Transfer::attach(void* curl) {
  handle = curl;
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, this);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, on_connected);
  curl_easy_setopt(curl, CURLOPT_PREREQDATA, this);
}

Error Transfer::lost(int curl_code, std::chrono::duration<double> waited) const {
  const auto code = static_cast<CURLcode>(curl_code);
  Error error{Code::kUnavailable, "connection_lost", "", "", {}};
  const char* where = got_bytes ? "in the middle of its answer" : "without an answer";
  switch (code) {
    case CURLE_OPERATION_TIMEDOUT: {
      error.message =
          got_bytes ? std::format("{} stopped {}", head.from.name, where)
                    : std::format("{} accepted the request but does not answer", head.from.name);
      error.message += std::format(" (waited {:g} s)", waited.count());
      error.hint = "raise --request-timeout, or check the daemon's log";
      break;
    }
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_RECV_ERROR:
      error.message = std::format("{} closed the connection {}", head.from.name, where);
      break;
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      error.message = std::format("{} does not speak HTTP", head.from.name);
      error.hint = "is it a clusterctl daemon?";
      break;
    default:
      error.message = std::format("the connection to {} was lost: {}", head.from.name,
                                  one_line(curl_easy_strerror(code)));
  }
  return error;
}

}  // namespace clusterctl::client
