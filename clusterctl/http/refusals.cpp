#include "http/refusals.h"

#include <poll.h>

#include <chrono>
#include <format>

#include "base/strings.h"
#include "http/problem.h"

namespace clusterctl::http {
namespace {

constexpr size_t kMostDiscarded = 128 << 20;

bool wait_for_input(int socket, Steady end) {
  pollfd input{socket, POLLIN, 0};
  while (true) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - Steady::clock::now());
    if (left.count() <= 0) return false;
    const int ready = poll(&input, 1, static_cast<int>(left.count()));
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

}  // namespace

std::optional<Response> check_head(const httplib::Request& in) {
  const auto count = [&](const char* name) { return in.get_header_value_count(name); };
  if (!in.target.starts_with('/') ||
      std::ranges::any_of(in.target, [](unsigned char c) { return c > 0x7e; }))
    return problem_response(400, "bad_target", "the target of the request is not a path");
  if (count("Content-Length") + count("Transfer-Encoding") > 1)
    return problem_response(400, "ambiguous_length",
                            "the request declares its body length more than once");
  if (count("Transfer-Encoding") > 0 && in.version == "HTTP/1.0")
    return problem_response(400, "bad_transfer_encoding", "HTTP/1.0 has no transfer encodings");
  if (count("Content-Type") > 1)
    return problem_response(400, "ambiguous_type",
                            "the request declares its content type more than once");
  for (size_t i = 0; i < count("Content-Encoding"); ++i) {
    if (lower(in.get_header_value("Content-Encoding", "", i)) != "identity")
      return problem_response(415, "compressed_body", "compressed request bodies are not accepted");
  }
  if (lower(in.get_header_value("Expect", "100-continue")) != "100-continue")
    return problem_response(417, "bad_expectation",
                            "the only supported Expect value is 100-continue");
  return std::nullopt;
}

Response problem_of(const httplib::Request& in, int status, httplib::Error cause) {
  using enum httplib::Error;
  if (status == 414) return problem_response(414, "uri_too_long", "the URL is longer than 8 KiB");
  if (status == 500) return problem_response(Error{Code::kInternal, "", "", "", {}});
  if (cause == InvalidHTTPMethod)
    return problem_response(400, "bad_method", "the method is unknown");
  if (cause == InvalidHTTPVersion)
    return problem_response(400, "bad_version", "only HTTP/1.1 and HTTP/1.0 are supported");
  if (cause == InvalidRequestLine)
    return problem_response(400, "bad_request_line",
                            "the request line is not METHOD TARGET VERSION");
  if (cause == HTTPParsing || cause == InvalidRangeHeader)
    return problem_response(400, "bad_header", "the Accept or Range header is malformed");
  // The library names no cause if it refuses the framing of the body.
  if (cause == Success && in.has_header("Transfer-Encoding") && !in.has_header("Content-Length"))
    return problem_response(400, "bad_transfer_encoding",
                            "the only supported transfer encoding is chunked");
  if (cause == Success)
    return problem_response(400, "bad_length", "the length of the body is unclear");
  if (in.headers.size() >= CPPHTTPLIB_HEADER_MAX_COUNT)
    return problem_response(431, "too_many_headers", "the request has too many header fields");
  return problem_response(400, "bad_header",
                          "a header is malformed, or there is not exactly one valid Host header");
}

std::optional<Response> problem_of(Intake::Fault fault, const RequestLimits& limits) {
  switch (fault) {
    case Intake::Fault::kTooLarge:
      return problem_response(
          431, "headers_too_large",
          std::format("the headers are longer than {} bytes", limits.header_bytes));
    case Intake::Fault::kLate:
      return problem_response(408, "request_timeout", "the request took too long to arrive");
    case Intake::Fault::kDisplaced:
      return busy("too many requests are arriving at once");
    case Intake::Fault::kNone:
      break;
  }
  return std::nullopt;
}

Response busy(std::string_view why) {
  return problem_response(Error{Code::kUnavailable, "busy", std::string(why), "try again", {}});
}

void check_protocol(int socket, bool tls, const EngineOptions& options,
                    const Application& application) {
  constexpr char kTlsHandshake = 0x16;
  std::array<char, 256> start;
  const bool spoke = wait_for_input(socket, Steady::clock::now() + options.idle_timeout);
  const ssize_t n = spoke ? recv(socket, start.data(), start.size(), MSG_PEEK) : 0;
  if (n > 0) {
    if (tls ? start[0] < 'A' || start[0] > 'Z' : start[0] != kTlsHandshake) return;
    Response problem =
        tls ? problem_response(400, "tls_required",
                               "this port requires TLS, but the request was plain HTTP",
                               "use https:// instead of http://")
            : problem_response(400, "bad_request_line", "this is not HTTP");
    const auto words = split(std::string_view(start.data(), static_cast<size_t>(n)), ' ');
    application.format_error(words.size() > 1 ? words[1] : "", problem);
    send_directly(socket, problem);
    discard_input(socket, options.linger);
  }
  shutdown(socket, SHUT_RDWR);
}

void send_directly(int socket, const Response& problem) {
  std::string bytes =
      std::format("HTTP/1.1 {} {}\r\n", problem.status, status_title(problem.status));
  for (const auto& [name, value] : problem.headers) bytes += std::format("{}: {}\r\n", name, value);
  bytes += std::format(
      "Date: {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
      current_date(), problem.content_type, problem.body.size(), problem.body);
  ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

void discard_input(int socket, std::chrono::milliseconds limit) {
  shutdown(socket, SHUT_WR);
  const Steady end = Steady::clock::now() + limit;
  std::array<char, 16 << 10> scratch;
  for (size_t total = 0; total < kMostDiscarded && wait_for_input(socket, end);) {
    const ssize_t n = recv(socket, scratch.data(), scratch.size(), MSG_DONTWAIT);
    if (n <= 0) return;
    total += static_cast<size_t>(n);
  }
}

std::string current_date() {
  return std::format("{:%a, %d %b %Y %H:%M:%S} GMT",
                     std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()));
}

}  // namespace clusterctl::http
