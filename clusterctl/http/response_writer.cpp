#include "http/response_writer.h"

#include <fmt/format.h>

#include <ctime>

#include "base/strings.h"
#include "http/gzip.h"
#include "http/problem.h"

namespace clusterctl::http {
namespace {

// True for a parameter in Accept-Encoding, such as " q=0.0", that refuses its encoding.
bool refuses(std::string_view parameter) {
  const std::string text = trim(parameter);
  return text.starts_with("q=0") && text.find_first_not_of("0.", 2) == std::string::npos;
}

// Problem documents are left out: they are short.
bool worth_compressing(const Response& response) {
  const std::string type = lower(response.content_type.substr(0, response.content_type.find(';')));
  return type == "application/json" || (type.starts_with("text/") && type != "text/event-stream");
}

// Header values must not be able to end their line.
std::string clean(std::string_view value) {
  return trim(one_line(value));
}

void add_field(std::string& head, std::string_view name, std::string_view value) {
  head += fmt::format("{}: {}\r\n", name, clean(value));
}

std::string begin_head(const Response& response) {
  std::string head =
      fmt::format("HTTP/1.1 {} {}\r\n", response.status, status_title(response.status));
  if (!response.content_type.empty()) add_field(head, "Content-Type", response.content_type);
  for (const auto& [name, value] : response.headers) add_field(head, name, value);
  return head;
}

// Answers that end with their head, whatever their header fields say (RFC 9112, 6.3).
bool never_has_body(int status) {
  return status == 204 || status == 304;
}

}  // namespace

bool accepts_gzip(const Headers& headers) {
  const auto value = headers.get("Accept-Encoding");
  if (!value) return false;
  for (const std::string& item : split(*value, ',')) {
    const auto parts = split(lower(item), ';');
    if (trim(parts[0]) == "gzip") return parts.size() < 2 || !refuses(parts[1]);
  }
  return false;
}

void add_date(Response& response) {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  ::gmtime_r(&now, &utc);
  char text[32];
  const size_t size = std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &utc);
  response.headers.emplace_back("Date", std::string(text, size));
}

ResponseWriter::ResponseWriter(std::chrono::milliseconds idle)
    : idle_(std::chrono::floor<std::chrono::seconds>(idle)) {}

ResponseWriter::Written ResponseWriter::write(const RawRequest& request, const Response& response,
                                              bool keep_alive) const {
  Written out{begin_head(response), nullptr};
  std::string_view body;
  if (!response.content_type.empty()) body = response.shared ? *response.shared : response.body;
  SharedText compressed;
  if (!body.empty() && accepts_gzip(request.headers)) {
    compressed = response.gzipped;
    if (!compressed && worth_compressing(response)) compressed = gzip(body);
  }
  if (compressed) {
    body = *compressed;
    add_field(out.bytes, "Content-Encoding", "gzip");
  }
  const bool bodiless = never_has_body(response.status);
  if (!bodiless) add_field(out.bytes, "Content-Length", std::to_string(body.size()));
  add_field(out.bytes, "Accept-Ranges", "none");
  if (keep_alive) {
    add_field(out.bytes, "Keep-Alive", fmt::format("timeout={}", idle_.count()));
  } else {
    add_field(out.bytes, "Connection", "close");
  }
  out.bytes += "\r\n";
  if (bodiless || request.method == "HEAD") return out;
  if (response.shared && !compressed) {
    out.body = response.shared;
  } else {
    out.bytes += body;
  }
  return out;
}

std::string stream_head(const RawRequest& request, const Response& response) {
  std::string head = begin_head(response);
  // X-Accel-Buffering: proxies that know it pass events on at once.
  head += "X-Accel-Buffering: no\r\nConnection: close\r\n";
  if (request.minor == 1) head += "Transfer-Encoding: chunked\r\n";
  return head + "\r\n";
}

}  // namespace clusterctl::http
