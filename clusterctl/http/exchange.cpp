#include "http/exchange.h"

#include <format>
#include <utility>

#include "base/log.h"
#include "base/strings.h"
#include "http/gzip.h"
#include "http/problem.h"
#include "http/refusals.h"

namespace clusterctl::http {
namespace {

constexpr size_t kSmallHead = 4 << 10;
constexpr size_t kLargestCopy = 16 << 10;  // The library sends so much together with the head.

bool asks_to_close(const httplib::Request& in) {
  for (size_t i = 0; i < in.get_header_value_count("Connection"); ++i) {
    for (const std::string& word : split(in.get_header_value("Connection", "", i), ',')) {
      if (lower(trim(word)) == "close") return true;
    }
  }
  return in.version != "HTTP/1.1";
}

// Assigning an empty value could leave the capacity in place.
template <typename... T>
void free_memory(T&... values) {
  ((void)std::exchange(values, T()), ...);
}

// Problem documents are left out: they are short.
void compress_body(Response& response) {
  const std::string& type = response.content_type;
  const std::string& body = response.shared ? *response.shared : response.body;
  if (body.empty() || type.empty()) return;
  if (!response.gzipped && (type.starts_with("application/json") || type.starts_with("text/")))
    response.gzipped = gzip(body);
  if (!response.gzipped) return;
  response.shared = response.gzipped;
  response.headers.emplace_back("Content-Encoding", "gzip");
}

// Setting the status also keeps the library from applying Range.
void copy_head(const Response& response, httplib::Response& out) {
  out.status = response.status;
  out.reason = status_title(response.status);
  for (const auto& [name, value] : response.headers) out.set_header(name, trim(one_line(value)));
  out.set_header("Date", current_date());
}

// The library holds two copies of a chunk until the client has taken it, for each of the followers.
bool write_in_pieces(httplib::DataSink& sink, std::string_view text) {
  constexpr size_t kPiece = 8 << 10;
  for (size_t start = 0; start < text.size(); start += kPiece) {
    const std::string_view piece = text.substr(start, kPiece);
    if (!sink.write(piece.data(), piece.size())) return false;
  }
  return true;
}

}  // namespace

Exchange::Exchange(Context context, Intake& intake, std::string id, httplib::Request& in,
                   httplib::Response& out)
    : context_(context), intake_(intake), in_(in), out_(out) {
  request_.id = std::move(id);
  free_memory(in_.params, in_.accept_content_types, in_.ranges, in_.path);
}

Exchange::~Exchange() {
  intake_.end_request();
  // The library itself discards input for only 0.1 s.
  if (lingers_) discard_input(intake_.connection().socket.get(), context_.options.linger);
}

bool Exchange::serve_head() {
  if (auto problem = take_head()) {
    refuse(std::move(*problem));
    return true;
  }
  if (!has_body()) {
    answer();
    return true;
  }
  // Without the other fields, the library neither parses a form nor keeps trailers.
  const char* framing = in_.has_header("Content-Length") ? "Content-Length" : "Transfer-Encoding";
  in_.headers = httplib::Headers{{framing, in_.get_header_value(framing)}};
  in_.method = "POST";
  in_.path = kBodyRoute;
  return false;
}

void Exchange::serve_body(const httplib::ContentReader& reader) {
  in_.method = request_.method;
  if (auto problem = read_body(reader)) return refuse(std::move(*problem));
  answer();
}

void Exchange::serve_refused(httplib::Error cause) {
  // The API ignores Accept and Range, but at this point the library no longer reads a body.
  const bool sloppy =
      cause == httplib::Error::HTTPParsing || cause == httplib::Error::InvalidRangeHeader;
  if (sloppy && !has_body()) {
    serve_head();
    keep_alive_ = false;
    return;
  }
  auto limit = problem_of(intake_.fault(), context_.options.limits);
  refuse(limit ? std::move(*limit) : problem_of(in_, out_.status, cause));
  // The library would hold the request line meanwhile, which may be a long one.
  if (cause != httplib::Error::HTTPParsing) lingers_ = false;
}

void Exchange::set_keep_alive() {
  out_.headers.erase("Connection");
  out_.headers.erase("Keep-Alive");
  if (!keep_alive_) return out_.set_header("Connection", "close");
  out_.set_header("Keep-Alive",
                  std::format("timeout={}", context_.options.idle_timeout.count() / 1000));
}

bool Exchange::has_body() const {
  return in_.has_header("Transfer-Encoding") || in_.get_header_value_u64("Content-Length") > 0;
}

std::optional<Response> Exchange::take_head() {
  if (auto problem = check_head(in_)) return problem;
  request_.method = in_.method;
  request_.target = in_.target;
  request_.peer = intake_.connection().peer;
  keep_alive_ = !asks_to_close(in_);
  size_t bytes = 0;
  for (const auto& [name, value] : in_.headers) {
    bytes += name.size() + value.size() + std::string_view(":\r\n").size();
    request_.headers.add(name, value);
  }
  const RequestLimits& limits = context_.options.limits;
  if (bytes > limits.header_bytes) return problem_of(Intake::Fault::kTooLarge, limits);
  if (bytes > kSmallHead) head_bytes_ = bytes;
  return intake_.keep(head_bytes_) ? std::nullopt : problem_of(intake_.fault(), limits);
}

std::optional<Response> Exchange::read_body(const httplib::ContentReader& reader) {
  const RequestLimits& limits = context_.options.limits;
  std::optional<BodyLimit> granted;
  std::optional<Response> problem;
  const auto fits = [&](size_t bytes) {
    if (bytes <= limits.body) return true;
    if (!granted) granted = context_.application.body_limit(request_);
    if (bytes <= granted->bytes) return true;
    const size_t most = std::max(limits.body, granted->bytes);
    problem =
        problem_response(413, "body_too_large",
                         std::format("the body is larger than {} bytes", most), granted->hint);
    return false;
  };
  if (!fits(in_.get_header_value_u64("Content-Length"))) return problem;
  const bool whole = reader([&](const char* data, size_t size) {
    const size_t bytes = request_.body.size() + size;
    if (!fits(bytes) || !intake_.keep(head_bytes_ + bytes)) return false;
    request_.body.append(data, size);
    return true;
  });
  if (whole || problem) return problem;
  const Intake::Fault fault = intake_.fault();
  if (fault == Intake::Fault::kLate || fault == Intake::Fault::kDisplaced)
    return problem_of(fault, limits);
  return problem_response(400, "bad_chunk", "the body is malformed or incomplete");
}

void Exchange::answer() {
  free_memory(in_.headers);
  if (!context_.connections.begin_turn(intake_.connection()))
    return refuse(*problem_of(Intake::Fault::kDisplaced, context_.options.limits));
  Response response = call();
  response.headers.emplace_back("X-Request-Id", request_.id);
  release_request();
  context_.connections.end_turn(intake_.connection(), response.delay);
  if (response.stream && in_.method != "HEAD") return stream(std::move(response));
  send(std::move(response));
}

// Libraries that a handler calls may throw. The details go to the log, not to the client.
Response Exchange::call() {
  std::string what;
  try {
    const bool wants_gzip = accepts_gzip(request_.headers);
    Response response = context_.application.handle(request_);
    if (wants_gzip) compress_body(response);
    return response;
  } catch (const std::exception& e) {
    what = e.what();
  } catch (...) {
    what = "an exception of unknown type";
  }
  log::error("request {}: {} {}: {}", request_.id, request_.method, loggable_path(request_), what);
  Response response = problem_response(Error{Code::kInternal, "", "", "", {}});
  context_.application.format_error(request_.target, response);
  return response;
}

void Exchange::refuse(Response problem) {
  keep_alive_ = false;
  lingers_ = true;
  release_request();
  context_.application.format_error(in_.target, problem);
  send(std::move(problem));
}

// A client that does not read its response must not hold the memory of its request.
void Exchange::release_request() {
  free_memory(request_, in_.headers, in_.trailers);
}

void Exchange::send(Response response) {
  copy_head(response, out_);
  out_.set_header("Accept-Ranges", "none");
  if (response.content_type.empty()) return;
  const SharedText text = response.shared;
  if (!text) return out_.set_content(std::move(response.body), response.content_type);
  // A server that is stopping calls no provider.
  if (text->size() <= kLargestCopy || context_.stopping)
    return out_.set_content(*text, response.content_type);
  out_.set_content_provider(text->size(), response.content_type,
                            [text](size_t offset, size_t size, httplib::DataSink& sink) {
                              return sink.write(text->data() + offset, size);
                            });
}

void Exchange::stream(Response response) {
  Followers& followers = context_.followers;
  Connection& connection = intake_.connection();
  const auto follower = followers.add(connection.socket.get(), connection.peer, response);
  if (!follower) {
    const auto why = std::format("{} streams are open already", context_.options.max_streams);
    Response problem =
        problem_response(Error{Code::kTooMany, "too_many_streams", why, "try again", {}});
    context_.application.format_error(in_.target, problem);
    return send(std::move(problem));
  }
  context_.connections.begin_following(connection);
  copy_head(response, out_);
  out_.set_header("X-Accel-Buffering", "no");  // Proxies that know it pass events on at once.
  keep_alive_ = false;
  out_.set_chunked_content_provider(
      response.content_type, [&followers, follower](size_t, httplib::DataSink& sink) {
        const bool whole = followers.run(
            *follower, [&](std::string_view text) { return write_in_pieces(sink, text); });
        if (whole) sink.done();
        return whole;
      });
}

}  // namespace clusterctl::http
